// Reloads the page of a running command, and keeps the reader's place.
'use strict';

(() => {
  const reloadMs = 2500;
  const staleMs = 30000;
  const key = `lockmark:${location.pathname}`;
  const sections = [...document.querySelectorAll('details')];
  /** @param {HTMLDetailsElement} section */
  const nameOf = (section) =>
    (section.closest('figure')?.querySelector('h3') ?? section.querySelector('summary'))?.textContent;

  // A browser may deny storage to local files. The page then loses only its open sections.
  /** @param {(storage: Storage) => any} use */
  const withStorage = (use) => {
    try {
      return use(sessionStorage);
    } catch {
      return null;
    }
  };

  const before = withStorage((storage) => JSON.parse(storage.getItem(key) ?? 'null'));
  if (before) {
    for (const section of sections) section.open = before.open.includes(nameOf(section));
    scrollTo(0, before.top);
  }

  // The bar draws the activity line, such as "run 3 of 8: ROW measuring  40 %  5 s left".
  const activity = document.getElementById('activity')?.textContent ?? '';
  const [, run = 1, runs = 1] = activity.match(/^run (\d+) of (\d+): /) ?? [];
  const isOver = / (draining|probing for|cleaning up)/.test(activity);
  const percent = isOver ? 100 : activity.match(/ measuring +(\d+) %/)?.[1];
  const bar = document.querySelector('progress');
  if (bar && (percent || Number(runs) > 1)) {
    bar.value = (Number(run) - 1 + Number(percent ?? 0) / 100) / Number(runs);
  }

  const ageMs = Date.now() - Number(document.getElementById('live')?.dataset.written);
  const stale = document.getElementById('stale');
  if (stale && ageMs > staleMs) {
    const age = ageMs < 120000 ? `${Math.round(ageMs / 1000)} s` : `${Math.round(ageMs / 60000)} min`;
    stale.textContent =
      `This page was last updated ${age} ago. lockmark has stopped, or its machine has no idle CPU time.`;
    stale.hidden = false;
  }

  setInterval(() => {
    if (String(getSelection()) !== '') return; // the reader is copying text
    const open = sections.filter((section) => section.open).map(nameOf);
    withStorage((storage) => storage.setItem(key, JSON.stringify({ open, top: scrollY })));
    location.reload();
  }, reloadMs);
})();
