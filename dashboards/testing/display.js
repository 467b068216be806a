// Computes what Grafana's panels would display, with Grafana's own library, @grafana/data.
//
// Reads a JSON list of {panel, results} from stdin, where results has Prometheus's series for each
// of the panel's queries. Writes a JSON list of {rows, problems}. Each row maps names to cells.
'use strict';

// The library expects these objects of a browser.
globalThis.window = {};
globalThis.navigator ??= { languages: ['en-US'] };
const fs = require('fs');
const grafana = require('@grafana/data');
const { framesOf, reducedValues } = require('./frames.js');

const theme = grafana.createTheme();
const hex = grafana.colorManipulator.asHexString;
const colorNames = Object.fromEntries(['green', 'yellow', 'orange', 'red', 'blue', 'text'].map(
  (name) => [hex(theme.visualization.getColorByName(name)), name]));
const units = new Set(grafana.getValueFormats().flatMap((g) => g.submenu.map((u) => u.value)));

// JSON has no NaN or infinity, so the value is a string.
const cellOf = (shown) => ({
  value: String(shown.numeric),
  text: grafana.formattedValueToString(shown),
  color: colorNames[hex(shown.color)] ?? shown.color,
});

function tableRows(frames, problems) {
  if (frames.length > 1) problems.add('the queries were not merged into one table');
  return frames.flatMap((frame) => Array.from({ length: frame.length }, (_, row) =>
    Object.fromEntries(frame.fields.map((f) =>
      [grafana.getFieldDisplayName(f, frame, frames), cellOf(f.display(f.values[row]))]))));
}

function reducedRows(panel, frames) {
  return reducedValues(panel, frames, theme)
    .map(({ display }) => ({ [display.title.trim()]: cellOf(display) }));
}

function checkLegends({ targets }, results, problems) {
  targets.forEach(({ legendFormat = '' }, i) => {
    for (const [, label] of legendFormat.matchAll(/{{(\w+)}}/g)) {
      const isMissing = results[i].some((series) => !(label in series.metric));
      if (isMissing) problems.add(`the legend names the missing label ${label}`);
    }
  });
}

function checkSettings(panel, problems) {
  const { defaults = {}, overrides = [] } = panel.fieldConfig ?? {};
  const overridden = overrides.map(
    (o) => Object.fromEntries(o.properties.map((p) => [p.id, p.value])));
  for (const { unit, color, thresholds } of [defaults, ...overridden]) {
    const isKnown = !unit || units.has(unit) || unit.startsWith('suffix:');
    if (!isKnown) problems.add(`unknown unit ${unit}`);
    if (color?.mode === 'thresholds' && !thresholds) problems.add('no thresholds');
  }
  // Grafana's default is green below 80 and red from there on, whatever the unit.
  if (panel.type !== 'heatmap' && !defaults.color) problems.add('no color scheme');
}

function checkOverrides(panel, frames, problems) {
  for (const { matcher } of panel.fieldConfig?.overrides ?? []) {
    // A query may return nothing, but it must exist.
    if (panel.targets.some(({ refId }) => refId === matcher.options)) continue;
    const matches = grafana.getFieldMatcher(matcher);
    if (!frames.some((frame) => frame.fields.some((f) => matches(f, frame, frames)))) {
      problems.add(`the override for ${matcher.options} matches no field`);
    }
  }
}

async function display({ panel, results }) {
  const problems = new Set();
  checkSettings(panel, problems);
  if (results.every((result) => result.length === 0)) return { rows: [], problems: [...problems] };

  checkLegends(panel, results, problems);
  const frames = await framesOf(panel, results, theme);
  checkOverrides(panel, frames, problems);
  const rows = ['table', 'trend'].includes(panel.type) ? tableRows(frames, problems)
    : reducedRows(panel, frames);
  if (!['table', 'trend'].includes(panel.type)) {
    const isEmpty = (f) => f.type === 'number' && f.values.every(Number.isNaN);
    if (frames.some((frame) => frame.fields.some(isEmpty))) problems.add('a series is all NaN');
  }
  return { rows, problems: [...problems] };
}

Promise.all(JSON.parse(fs.readFileSync(0, 'utf8')).map(display))
  .then((shown) => console.log(JSON.stringify(shown)));
