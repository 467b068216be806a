// Turns Prometheus's series into the data frames of a panel, for the tests and for the preview.
// Only the first conversion is ours. @grafana/data applies the transformations and overrides.
'use strict';

const grafana = require('@grafana/data');
const { lastValueFrom } = require('rxjs');

grafana.standardTransformersRegistry.setInit(() => [
  ...new Set(Object.values(grafana.standardTransformers)),
].map((transformation) => ({ id: transformation.id, name: transformation.name, transformation })));

const standard = ['displayName', 'unit', 'decimals', 'min', 'max', 'fieldMinMax', 'noValue',
  'color', 'thresholds', 'mappings'];
const custom = ['axisLabel', 'axisPlacement', 'axisSoftMax', 'cellOptions', 'drawStyle',
  'fillOpacity', 'lineWidth', 'minWidth', 'pointSize', 'scaleDistribution', 'showPoints',
  'spanNulls', 'stacking', 'width'];
const property = (id, path) => ({
  id, path, name: id, isCustom: id !== path, process: grafana.identityOverrideProcessor,
  shouldApply: () => true,
});
const fieldConfigRegistry = new grafana.FieldConfigOptionsRegistry(() => [
  ...standard.map((path) => property(path, path)),
  ...custom.map((path) => property(`custom.${path}`, path)),
]);

const fieldConfigOf = (panel) => panel.fieldConfig ?? { defaults: {}, overrides: [] };
const samplesOf = (series) => series.values ?? [series.value];
const numberOf = (text) => Number(text.replace('Inf', 'Infinity'));
const field = (name, type, values, more) => ({ name, type, values, config: {}, ...more });

function seriesFrame(target, series, step) {
  const samples = samplesOf(series);
  const legend = target.legendFormat.replace(/{{(\w+)}}/g, (_, name) => series.metric[name] ?? '');
  return {
    refId: target.refId,
    length: samples.length,
    fields: [
      field('Time', 'time', samples.map(([time]) => time * 1000),
        { config: { interval: step * 1000 } }),
      field('Value', 'number', samples.map(([, value]) => numberOf(value)),
        { labels: series.metric, config: { displayNameFromDS: legend } }),
    ],
  };
}

function tableFrame(target, result, valueName) {
  const labels = [...new Set(result.flatMap((series) => Object.keys(series.metric).sort()))];
  return {
    refId: target.refId,
    length: result.length,
    fields: [
      field('Time', 'time', result.map((series) => series.value[0] * 1000)),
      ...labels.map((l) => field(l, 'string', result.map((series) => series.metric[l] ?? ''))),
      field(valueName, 'number', result.map((series) => numberOf(series.value[1]))),
    ],
  };
}

function queryFrames({ targets }, results, step) {
  return targets.flatMap((target, i) => target.format === 'table'
    ? tableFrame(target, results[i], targets.length > 1 ? `Value #${target.refId}` : 'Value')
    : results[i].map((series) => seriesFrame(target, series, step)));
}

function replaceVariables(text, scopedVars) {
  const labels = scopedVars?.__dataContext?.value.field.labels;
  return text.replace(/\${__field\.labels\.(\w+)}/g, (_, label) => labels?.[label]);
}

// `results` has the series of each query, and `step` is the time between samples in seconds.
async function framesOf(panel, results, theme, step = 1) {
  if (results.every((result) => result.length === 0)) return [];
  const data = await lastValueFrom(
    grafana.transformDataFrame(panel.transformations ?? [], queryFrames(panel, results, step)));
  return grafana.applyFieldOverrides({
    data, fieldConfig: fieldConfigOf(panel), fieldConfigRegistry, replaceVariables, theme,
  });
}

// One value for each series. A graph is summarized by its highest values.
function reducedValues(panel, data, theme) {
  const reduceOptions = panel.options?.reduceOptions ?? { calcs: ['max'] };
  return grafana.getFieldDisplayValues({
    data, fieldConfig: fieldConfigOf(panel), reduceOptions, replaceVariables, theme,
  });
}

module.exports = { framesOf, reducedValues };
