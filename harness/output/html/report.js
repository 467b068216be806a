// Draws the charts of the page that can be seen, and those in folded parts when these are opened.
// What it did stands in data attributes, where tests find it.
'use strict';

(() => {
  const root = document.documentElement;
  const data = JSON.parse(document.getElementById('report-data').textContent);
  const plots = [...document.querySelectorAll('.plot')];
  const drawn = new Map();

  const draw = (plot) => {
    const id = plot.dataset.chart;
    if (drawn.has(plot)) drawn.get(plot).destroy();
    plot.replaceChildren();
    try {
      if (!Object.hasOwn(data, id)) throw new Error('its data is missing');
      const made = report.draw[data[id].kind](plot, data[id]);
      if (!(made.points > 0)) throw new Error('its data is empty');
      drawn.set(plot, made);
      plot.dataset.points = made.points;
    } catch (error) {
      plot.dataset.failed = error.message;
      plot.replaceChildren(`This chart could not be drawn: ${error.message}.`);
      console.error(`chart ${id}: ${error.message}`);
    }
  };

  const canBeSeen = (plot) => !plot.closest('details:not([open])');
  const drawNew = () => {
    for (const plot of plots) {
      if (canBeSeen(plot) && !drawn.has(plot) && !plot.dataset.failed) draw(plot);
    }
  };
  const drawAgain = () => [...drawn.keys()].forEach(draw);

  // The page of a single run links to each of its sections.
  const fillNavigation = (nav) => {
    for (const heading of document.querySelectorAll('h2')) {
      const section = heading.closest('section, details') ?? heading;
      section.id = heading.textContent.toLowerCase().replaceAll(' ', '-');
      nav.append(report.element('a', { href: `#${section.id}` }, heading.textContent));
    }
  };

  // A link to a run or to a folded section opens it.
  const openTarget = () => {
    const target = document.getElementById(location.hash.slice(1));
    if (!(target instanceof HTMLDetailsElement)) return;
    target.open = true;
    target.scrollIntoView();
  };

  // Paper is white, and has nothing to click on. The charts' numbers stay folded.
  const closedForPaper = () => [...document.querySelectorAll('details:not(.numbers, [open])')];
  let opened = [];
  window.addEventListener('beforeprint', () => {
    opened = closedForPaper();
    for (const run of opened) run.open = true;
    root.dataset.theme = 'light';
    drawNew();
    drawAgain();
  });
  window.addEventListener('afterprint', () => {
    for (const run of opened) run.open = false;
    delete root.dataset.theme;
    drawAgain();
  });

  root.className = 'js';
  // With charts to look at, the tables of their numbers need not be open.
  for (const numbers of document.querySelectorAll('details.numbers')) numbers.open = false;
  // Toggling does not bubble, but it can be caught on its way down.
  document.addEventListener('toggle', drawNew, true);
  window.addEventListener('hashchange', openTarget);
  matchMedia('(prefers-color-scheme: dark)').addEventListener('change', drawAgain);
  document.querySelectorAll('nav').forEach(fillNavigation);
  openTarget();
  drawNew();
})();
