// Keys for the inbox. They press the form's buttons: for the ticked rows, or else for the row
// that has the focus. This script runs after page.js, and uses its helpers.
'use strict';

const inbox = document.querySelector('#inbox'); // null if the user can't act
const tickAll = document.querySelector('#tick-all'); // null beside an opened alert, which has one group
const ticks = () => all('input[form=inbox]');
const ticked = () => ticks().filter((box) => box.checked);
const buttonFor = (action) => inbox.querySelector(`button[formaction$="/${action}"]`);
const actionKeys = { t: 'take', r: 'release', c: 'close', o: 'reopen' };

function countTicked() {
  if (!tickAll) return;
  const count = ticked().length;
  document.querySelector('#ticked').textContent = count ? `${count} ticked` : '';
  tickAll.textContent = count === ticks().length ? 'Tick none' : 'Tick all';
}

// chooseRow ticks the row of an element unless others are ticked, and reports whether a group is chosen.
function chooseRow(element) {
  if (ticked().length === 0) element.closest('tr')?.querySelector('input[form=inbox]')?.click();
  return !tickAll || ticked().length > 0;
}

addEventListener('keydown', (event) => {
  if (!inbox) return;
  if (event.target === inbox.elements.text && event.key === 'Enter' && (event.ctrlKey || event.metaKey)) return buttonFor('note').click();
  const isTyping = event.target.closest('input:not([type=checkbox]), select, textarea');
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey || event.repeat || !slash.checked) return;
  const button = buttonFor(actionKeys[event.key]);
  if (event.key === 'x') {
    event.target.closest('tr')?.querySelector('input[form=inbox]')?.click();
  } else if (event.key === 'n' && chooseRow(event.target)) {
    event.preventDefault();
    inbox.elements.text.focus();
  } else if (button && (tickAll || !event.target.closest('tr')) && chooseRow(event.target)) {
    button.click();
  } else if (event.key === 'g') {
    document.querySelector('.grouped .what a')?.focus();
  }
});

inbox?.addEventListener('submit', (event) => {
  const row = (event.submitter.name === 'only' ? event.submitter : ticked()[0])?.closest('tr');
  if (tickAll && !row) {
    event.preventDefault();
    document.querySelector('#ticked').textContent = 'Tick a row first.';
  } else if (event.submitter === buttonFor('note') && !inbox.elements.text.value.trim()) {
    event.preventDefault();
    inbox.elements.text.focus();
  }
  const onward = row ? all('.grouped tbody tr').slice(row.sectionRowIndex) : [];
  setting.set('rows', JSON.stringify(onward.map((next) => next.id)));
});

if (tickAll) {
  tickAll.hidden = false;
  tickAll.addEventListener('click', () => {
    const checked = ticked().length < ticks().length;
    for (const box of ticks()) box.checked = checked;
    countTicked();
  });
  addEventListener('change', countTicked);
  document.querySelector('#more').addEventListener('click', countTicked);
}

// After an action, the keys go on with the same group, or else the next one of the earlier list.
// A new group never gets the focus, because the next key could close it unread.
if (document.querySelector('#did')) {
  const rows = JSON.parse(setting.get('rows') ?? '[]').map((id) => document.getElementById(id));
  rows.find(Boolean)?.querySelector('.what a').focus();
  const address = new URL(location.href);
  address.searchParams.delete('did');
  history.replaceState(null, '', address);
}
