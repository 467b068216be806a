// Passes a panel's options to the components of @grafana/ui. Grafana does this in its panel
// plugins, which are not published as a library, so the result may differ from Grafana's.
import React from 'react';
import { applyNullInsertThreshold, dateTime, getDisplayValueAlignmentFactors } from '@grafana/data';
import { BarGauge, BigValue, Table, TimeSeries, VizRepeater } from '@grafana/ui';
import { reducedValues } from '../testing/frames.js';

function EachValue({ panel, frames, theme, ...layout }) {
  return <VizRepeater {...layout} source={frames} renderCounter={0}
    orientation={panel.options.orientation || 'auto'}
    getValues={() => reducedValues(panel, frames, theme)}
    getAlignmentFactors={getDisplayValueAlignmentFactors} />;
}

function Stat(props) {
  const { panel: { options }, theme } = props;
  return <EachValue {...props} autoGrid itemSpacing={3} renderValue={({ value, ...layout }) => (
    <BigValue {...options} {...layout} theme={theme} value={value.display}
      disableWideLayout={!options.wideLayout} />
  )} />;
}

function Bars(props) {
  const { panel: { options }, theme } = props;
  return <EachValue {...props} itemSpacing={10} minVizHeight={options.minVizHeight}
    maxVizHeight={options.maxVizHeight} renderValue={({ value, ...layout }) => (
      <BarGauge {...options} {...layout} theme={theme} value={value.display} field={value.field}
        display={value.view?.getFieldDisplayProcessor(value.colIndex)}
        valueDisplayMode={options.valueMode} />
    )} />;
}

function Listing({ panel, frames, width, height }) {
  return <Table data={frames[0]} width={width} height={height}
    cellHeight={panel.options?.cellHeight} />;
}

function Graph({ panel, frames, range, width, height }) {
  const raw = { from: dateTime(range.start * 1000), to: dateTime(range.end * 1000) };
  const plottable = (field) => ({
    ...field, values: field.values.map((value) => (Number.isFinite(value) ? value : null)),
  });
  const withGaps = (frame) => applyNullInsertThreshold({
    frame: { ...frame, fields: frame.fields.map(plottable) },
  });
  const isX = (field) => field.name === frames[0].fields[0].name;
  return <TimeSeries width={width} height={height} structureRev={1} legend={panel.options.legend}
    frames={frames.map(withGaps)}
    fields={{ x: isX, y: (field) => !isX(field) }} timeRange={{ ...raw, raw }} timeZone="utc" />;
}

const COMPONENTS = { stat: Stat, bargauge: Bars, table: Listing, timeseries: Graph, trend: Graph };

export function Visualization(props) {
  const { panel, frames, height } = props;
  const note = (text) => (
    <div style={{ lineHeight: `${height}px`, textAlign: 'center', opacity: 0.65 }}>{text}</div>
  );
  if (frames.length === 0) return note(panel.fieldConfig?.defaults.noValue ?? 'No data');
  const Component = COMPONENTS[panel.type];
  return Component ? <Component {...props} />
    : note(`The preview cannot draw a ${panel.type} (${frames.length} series)`);
}
