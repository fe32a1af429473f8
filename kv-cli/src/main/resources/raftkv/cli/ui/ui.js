// Keyboard shortcuts, and what updates itself. Everything else works without this script.
const one = (selector) => document.querySelector(selector);
const all = (selector) => [...document.querySelectorAll(selector)];
const live = one('#live');
let paused = false;
let offline = false;
let pressing = false;

addEventListener('keydown', (event) => {
  const modified = event.ctrlKey || event.metaKey;
  if (modified && event.key === 'Enter') {
    if (!event.repeat) (one('#save') ?? one('#preview'))?.click();
  } else if (event.target.matches('input, textarea')) {
    if (event.key === 'Escape') event.target.blur();
  } else if (modified || event.altKey) {
    // These belong to the browser.
  } else if (event.key === 'j' || event.key === 'k') {
    const rows = all('a.row');
    rows[Math.max(0, rows.indexOf(document.activeElement) + (event.key === 'j' ? 1 : -1))]?.focus();
  } else if (!one('textarea') || event.key === '/') {
    // In the editor, a stray key must not leave the page.
    const target = all('[data-key]').find((element) => element.dataset.key === event.key);
    if (target && event.key) {
      event.preventDefault();
      if (target.matches('input')) target.focus();
      else target.click();
    }
  }
});
const name = one('#key[autofocus]');
name?.setSelectionRange(name.value.length, name.value.length);

// The browser asks before unsaved text is lost, except after the editor's own buttons.
function setUnsaved(element, unsaved) {
  element?.closest('[data-unsaved]')?.setAttribute('data-unsaved', unsaved);
}
addEventListener('input', (event) => setUnsaved(event.target, true));
addEventListener('submit', (event) => setUnsaved(event.target, false));
addEventListener('click', (event) => setUnsaved(event.target.closest('a'), false));
// After Back, the browser restores the text without an input event.
addEventListener('pageshow', () => {
  const text = one('textarea');
  if (text && text.value !== text.defaultValue) setUnsaved(text, true);
});
addEventListener('beforeunload', (event) => {
  if (one('[data-unsaved=true]')) event.preventDefault();
});

// A secret that was revealed in the editor stays so in its preview.
addEventListener('toggle', (event) => {
  one('[name=revealed]')?.setAttribute('value', event.target.open ? '1' : '');
}, true);

addEventListener('pointerdown', () => (pressing = true));
for (const type of ['pointerup', 'pointercancel', 'pointermove']) {
  addEventListener(type, (event) => (pressing = event.buttons > 0));
}
/** An update would take the selection away. */
const isSelecting = () => !getSelection().isCollapsed;
document.addEventListener('selectionchange', showState);
live.addEventListener('click', () => {
  paused = !paused && !isSelecting();
  getSelection().removeAllRanges();
  showState();
});

function showState() {
  const isHeld = paused || (isSelecting() && !offline);
  const text = isHeld ? 'Paused' : offline ? 'Disconnected' : 'Live';
  live.hidden = one('main').dataset.poll === undefined;
  if (live.textContent !== text) live.textContent = text;
  live.className = 'live ' + (isHeld ? 'paused' : offline ? 'offline' : '');
  live.title = !isHeld ? 'Pause live updates'
    : paused ? 'Resume live updates' : 'Paused while text is selected';
}

/** Replaces the content, keeps the focus and revealed secrets, and highlights what is new. */
function replace(next) {
  const main = one('main');
  const known = new Set(all('[data-id]').map((element) => element.dataset.id));
  const focused = main.contains(document.activeElement) ? document.activeElement : null;
  const identity = (element) => element.getAttribute('href') ?? element.form?.innerHTML;
  const place = (secret) => secret.closest('[data-id]')?.dataset.id + secret.dataset.name;
  const revealed = new Set(all('.secret[open]').map(place));
  main.replaceWith(next);
  all('.secret').forEach((secret) => (secret.open = revealed.has(place(secret))));
  all('[data-id]').forEach((row) => row.classList.toggle('fresh', !known.has(row.dataset.id)));
  if (focused) {
    all('main a, main button')
      .find((element) => identity(element) === identity(focused))
      ?.focus({ preventScroll: true });
  }
}

/** Without a timeout, a dead SSH tunnel would leave the page "Live" forever. */
const request = (address, seconds = 30) =>
  fetch(address, { signal: AbortSignal.timeout(1000 * seconds) });
const parse = async (response) => new DOMParser().parseFromString(await response.text(), 'text/html');
const sleep = (seconds) => new Promise((resolve) => setTimeout(resolve, 1000 * seconds));

/** Returns whether the server and the cluster have responded. */
async function update() {
  const main = one('main');
  if (main.dataset.poll) {
    const response = await request(main.dataset.poll);
    const text = await response.text();
    if (response.status >= 500) return false;
    if (response.ok && text !== 'changed') {
      main.dataset.poll = text;
      return true;
    }
  }
  const response = await request(location.href);
  // Anything else could be a stored value, which must never be parsed as markup.
  if (!response.headers.get('Content-Type').startsWith('text/html')) return false;
  const page = await parse(response);
  const next = page.querySelector('main');
  // During an outage, the last content is more useful than the error.
  if (response.status >= 500 && next.dataset.poll !== undefined) return false;
  if (!paused && !pressing && !isSelecting()) {
    document.title = page.title;
    replace(next);
  }
  return true;
}

async function followHealth() {
  for (;;) {
    await sleep(2);
    if (document.hidden) continue;
    const page = await request('health', 5).then(parse).catch(() => null);
    const next = page?.querySelector('#cluster');
    if (!next) {
      one('#health').className = 'status warning';
      one('#health').title = '';
      one('#health').textContent = 'Health unknown: kv-cli ui does not respond';
    } else if (!next.isEqualNode(one('#cluster'))) {
      one('#cluster').replaceWith(next);
    }
  }
}

/** Takes further steps of a search, until it has ended or found about a page of keys. */
async function continueSearch() {
  while (one('.more') && all('.matches a').length < 50) {
    const page = await request(one('.more').href).then(parse).catch(() => null);
    const progress = page?.querySelector('#progress');
    // Continue leads to the error.
    if (!progress) return;
    one('.matches tbody').append(...page.querySelectorAll('.matches tbody tr'));
    one('#progress').replaceWith(progress);
  }
}

continueSearch();
followHealth();
for (;;) {
  showState();
  await sleep(one('main').dataset.poll ? 1 : 2);
  if (paused || live.hidden || document.hidden) continue;
  // During an outage, a request fails only after the timeout of kv-cli.
  const overdue = setTimeout(() => {
    offline = true;
    showState();
  }, 5000);
  offline = !(await update().catch(() => false));
  clearTimeout(overdue);
}
