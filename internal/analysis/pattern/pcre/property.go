package pcre

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/unicode/bidi"
)

// property parses \p{NAME}, \P{NAME} or their one-letter forms, starting after the
// backslash. Without (*UTF), bytes are treated as Latin-1 characters.
func (p *parser) property() (runes, error) {
	negative := p.next() == 'P'
	p.at++
	name := ""
	if p.accept("{") {
		inner, closed := p.until('}')
		if !closed {
			return nil, errors.New(`\p{ is never closed`)
		}
		var caret bool
		name, caret = strings.CutPrefix(inner, "^")
		negative = negative != caret
	} else if p.at < len(p.pattern) {
		name = p.pattern[p.at : p.at+1]
		p.at++
	}
	key := loosely(name)
	members := properties()[key]
	switch {
	case members == nil && slices.Contains(strings.Fields(missingProperties), key):
		return nil, unsupported(`the property %s is not supported; list its characters, as in [\x{1F300}-\x{1FAFF}]`, name)
	case members == nil:
		return nil, fmt.Errorf(`there is no property %q`, name)
	case negative:
		return members().inverse(), nil
	}
	return members(), nil
}

// loosely returns the form in which names of properties are compared.
func loosely(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '_' || r == '-' || unicode.IsSpace(r):
			return -1
		case r == '=':
			return ':'
		}
		return unicode.ToLower(r)
	}, name)
}

// named returns the characters of a property that is known to exist.
func named(name string) runes { return properties()[name]() }

// properties maps the loose name of each property to its characters, which are computed
// on first use.
var properties = sync.OnceValue(func() map[string]func() runes {
	all := derivedProperties()
	for _, kind := range []map[string]*unicode.RangeTable{unicode.Categories, unicode.Properties, unicode.Scripts} {
		for name, table := range kind {
			all[loosely(name)] = func() runes { return tables(table) }
		}
	}
	for name, members := range all {
		all[name] = sync.OnceValue(members)
	}
	addScript := func(name, script string) {
		for _, prefix := range []string{"", "sc:", "script:", "scx:", "scriptextensions:"} {
			all[prefix+name] = all[script]
		}
	}
	for name := range unicode.Scripts {
		addScript(loosely(name), loosely(name))
	}
	for pair := range strings.FieldsSeq(scriptCodes) {
		code, name, _ := strings.Cut(pair, "=")
		addScript(code, name)
		addScript(name, name)
	}
	for pair := range strings.FieldsSeq(abbreviations) {
		short, name, _ := strings.Cut(pair, "=")
		all[short] = all[name]
	}
	for name, class := range bidiClasses {
		members := sync.OnceValue(func() runes {
			return where(func(r rune) bool { p, _ := bidi.LookupRune(r); return p.Class() == class })
		})
		all["bidi"+name], all["bc:"+name], all["bidiclass:"+name] = members, members, members
	}
	return all
})

// derivedProperties returns PCRE2's own properties, and those that the Unicode standard
// defines in terms of others.
func derivedProperties() map[string]func() runes {
	of := func(all ...*unicode.RangeTable) func() runes { return func() runes { return tables(all...) } }
	plus := func(pairs string, all ...*unicode.RangeTable) func() runes {
		return func() runes { return tables(all...).with(ranges(pairs)) }
	}
	identifier := func(more ...*unicode.RangeTable) func() runes {
		return func() runes {
			return tables(unicode.L, unicode.Nl, unicode.Other_ID_Start).with(tables(more...)).without(tables(unicode.Pattern_Syntax))
		}
	}
	return map[string]func() runes{
		"any":                   plus("\x00\U0010ffff"),
		"ascii":                 plus("\x00\x7f"),
		"xan":                   of(unicode.L, unicode.N),
		"xsp":                   plus("\t\r\u0085\u0085\u180e\u180e", unicode.Z),
		"xuc":                   plus("$$@@``\u00a0\ud7ff\ue000\U0010ffff"),
		"xwd":                   plus("__", unicode.L, unicode.N),
		"unknown":               of(unicode.Cn, unicode.Co, unicode.Cs),
		"alphabetic":            of(unicode.L, unicode.Nl, unicode.Other_Alphabetic, unicode.Other_Lowercase, unicode.Other_Uppercase),
		"lowercase":             of(unicode.Ll, unicode.Other_Lowercase),
		"uppercase":             of(unicode.Lu, unicode.Other_Uppercase),
		"cased":                 of(unicode.LC, unicode.Other_Lowercase, unicode.Other_Uppercase),
		"math":                  of(unicode.Sm, unicode.Other_Math),
		"graphemeextend":        of(unicode.Me, unicode.Mn, unicode.Other_Grapheme_Extend),
		"idstart":               identifier(),
		"idcontinue":            identifier(unicode.Mn, unicode.Mc, unicode.Nd, unicode.Pc, unicode.Other_ID_Continue),
		"emojimodifier":         plus("\U0001f3fb\U0001f3ff"),
		"changeswhenlowercased": func() runes { return where(func(r rune) bool { return unicode.ToLower(r) != r }) },
		"caseignorable": plus("''..::\u00b7\u00b7\u0387\u0387\u055f\u055f\u05f4\u05f4\u2018\u2019\u2024\u2024\u2027\u2027"+
			"\ufe13\ufe13\ufe52\ufe52\ufe55\ufe55\uff07\uff07\uff0e\uff0e\uff1a\uff1a", unicode.Mn, unicode.Me, unicode.Cf, unicode.Lm, unicode.Sk),
		"graphemebase": func() runes {
			return tables(unicode.C, unicode.Zl, unicode.Zp, unicode.Me, unicode.Mn, unicode.Other_Grapheme_Extend).inverse()
		},
		"defaultignorablecodepoint": func() runes {
			visible := tables(unicode.Prepended_Concatenation_Mark).with(ranges("\ufff9\ufffb\U00013430\U0001343f"))
			return tables(unicode.Other_Default_Ignorable_Code_Point, unicode.Cf, unicode.Variation_Selector).without(visible)
		},
	}
}

var bidiClasses = map[string]bidi.Class{
	"al": bidi.AL, "an": bidi.AN, "b": bidi.B, "bn": bidi.BN, "cs": bidi.CS, "en": bidi.EN, "es": bidi.ES, "et": bidi.ET,
	"fsi": bidi.FSI, "l": bidi.L, "lre": bidi.LRE, "lri": bidi.LRI, "lro": bidi.LRO, "nsm": bidi.NSM, "on": bidi.ON,
	"pdf": bidi.PDF, "pdi": bidi.PDI, "r": bidi.R, "rle": bidi.RLE, "rli": bidi.RLI, "rlo": bidi.RLO, "s": bidi.S, "ws": bidi.WS,
}

// missingProperties are the properties of PCRE2 for which Go has no tables.
const missingProperties = `bidimirrored bidim changeswhencasefolded cwcf changeswhencasemapped cwcm changeswhentitlecased cwt
	changeswhenuppercased cwu emoji emojicomponent ecomp emojimodifierbase ebase emojipresentation epres
	extendedpictographic extpict graphemelink grlink xidcontinue xidc xidstart xids`

// abbreviations lists other names of properties.
const abbreviations = `ahex=asciihexdigit alpha=alphabetic bidic=bidicontrol ci=caseignorable cwl=changeswhenlowercased dep=deprecated
	di=defaultignorablecodepoint dia=diacritic emod=emojimodifier ext=extender grbase=graphemebase grext=graphemeextend hex=hexdigit
	idc=idcontinue ideo=ideographic ids=idstart idsb=idsbinaryoperator idst=idstrinaryoperator joinc=joincontrol l&=lc
	loe=logicalorderexception lower=lowercase nchar=noncharactercodepoint patsyn=patternsyntax patws=patternwhitespace
	pcm=prependedconcatenationmark qmark=quotationmark ri=regionalindicator sd=softdotted space=whitespace term=terminalpunctuation
	uideo=unifiedideograph upper=uppercase vs=variationselector wspace=whitespace xps=xsp`

// scriptCodes lists the codes of scripts in ISO 15924.
const scriptCodes = `adlm=adlam aghb=caucasianalbanian arab=arabic armi=imperialaramaic armn=armenian avst=avestan bali=balinese bamu=bamum
	bass=bassavah batk=batak beng=bengali bhks=bhaiksuki bopo=bopomofo brah=brahmi brai=braille bugi=buginese buhd=buhid cakm=chakma
	cans=canadianaboriginal cari=carian cher=cherokee chrs=chorasmian copt=coptic cpmn=cyprominoan cprt=cypriot cyrl=cyrillic
	deva=devanagari diak=divesakuru dogr=dogra dsrt=deseret dupl=duployan egyp=egyptianhieroglyphs elba=elbasan elym=elymaic
	ethi=ethiopic geor=georgian glag=glagolitic gong=gunjalagondi gonm=masaramgondi goth=gothic gran=grantha grek=greek gujr=gujarati
	guru=gurmukhi hani=han hang=hangul hano=hanunoo hatr=hatran hebr=hebrew hira=hiragana hluw=anatolianhieroglyphs hmng=pahawhhmong
	hmnp=nyiakengpuachuehmong hung=oldhungarian ital=olditalic java=javanese kali=kayahli kana=katakana khar=kharoshthi khmr=khmer
	khoj=khojki kits=khitansmallscript knda=kannada kthi=kaithi lana=taitham laoo=lao latn=latin lepc=lepcha limb=limbu lina=lineara
	linb=linearb lyci=lycian lydi=lydian mahj=mahajani maka=makasar mand=mandaic mani=manichaean marc=marchen medf=medefaidrin
	mend=mendekikakui merc=meroiticcursive mero=meroitichieroglyphs mlym=malayalam mong=mongolian mroo=mro mtei=meeteimayek
	mult=multani mymr=myanmar nand=nandinagari narb=oldnortharabian nbat=nabataean nkoo=nko nshu=nushu ogam=ogham olck=olchiki
	orkh=oldturkic orya=oriya osge=osage osma=osmanya ougr=olduyghur palm=palmyrene pauc=paucinhau perm=oldpermic phag=phagspa
	phli=inscriptionalpahlavi phlp=psalterpahlavi phnx=phoenician plrd=miao prti=inscriptionalparthian qaac=coptic qaai=inherited
	rjng=rejang rohg=hanifirohingya runr=runic samr=samaritan sarb=oldsoutharabian saur=saurashtra sgnw=signwriting shaw=shavian
	shrd=sharada sidd=siddham sind=khudawadi sinh=sinhala sogd=sogdian sogo=oldsogdian sora=sorasompeng soyo=soyombo sund=sundanese
	sylo=sylotinagri syrc=syriac tagb=tagbanwa takr=takri tale=taile talu=newtailue taml=tamil tang=tangut tavt=taiviet telu=telugu
	tfng=tifinagh tglg=tagalog thaa=thaana tibt=tibetan tirh=tirhuta tnsa=tangsa ugar=ugaritic vaii=vai vith=vithkuqi wara=warangciti
	wcho=wancho xpeo=oldpersian xsux=cuneiform yezi=yezidi yiii=yi zanb=zanabazarsquare zinh=inherited zyyy=common zzzz=unknown`
