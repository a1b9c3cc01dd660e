#compdef testudo
# Completion of testudo for zsh. To use it, after compinit: source <(testudo completion zsh)
_testudo() {
	local -a lines
	lines=(${(f)"$(${~words[1]} complete -- "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" 2>/dev/null)"})
	compset -P 1 '--*='
	case $lines[1] in
	:files) _files ;;
	:directories) _files -/ ;;
	*)
		lines=("${(@)${(@)lines//:/\\:}/$'\t'/:}")
		_describe testudo lines
		;;
	esac
}
if [[ $funcstack[1] == _testudo ]]; then
	_testudo "$@"
else
	compdef _testudo testudo
fi
