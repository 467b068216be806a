// Lays out the panels that pages.py stored in the page. Add #light to the URL for the light theme.
import React from 'react';
import { createRoot } from 'react-dom/client';
import { createTheme, ThemeContext } from '@grafana/data';
import { ErrorBoundaryAlert, GlobalStyles, PanelChrome } from '@grafana/ui';
import '@fontsource/inter/latin-400.css';
import '@fontsource/inter/latin-500.css';
import 'uplot/dist/uPlot.min.css';
import { framesOf } from '../testing/frames.js';
import { Visualization } from './visualizations.jsx';

const MARGIN = 16;
const GAP = 8;
const { title, range, panels } = window.SNAPSHOT;
const theme = createTheme({ colors: { mode: location.hash === '#light' ? 'light' : 'dark' } });

async function draw({ title, panel, results, top, height }, key) {
  const column = (document.documentElement.clientWidth - 2 * MARGIN + GAP) / 24;
  const place = { position: 'absolute', top, left: MARGIN + panel.gridPos.x * column };
  if (panel.type === 'row') return <h5 key={key} style={{ ...place, marginTop: 6 }}>{title}</h5>;

  const frames = await framesOf(panel, results, theme, range.step);
  return (
    <div key={key} style={place}>
      <PanelChrome title={title} width={Math.floor(panel.gridPos.w * column - GAP)}
        height={height - GAP} padding={panel.type === 'stat' ? 'none' : 'md'}>
        {(width, height) => (
          <ErrorBoundaryAlert>
            <Visualization {...{ panel, frames, range, theme, width, height }} />
          </ErrorBoundaryAlert>
        )}
      </PanelChrome>
    </div>
  );
}

async function main() {
  // The components measure their text, so the font must be loaded first.
  await Promise.all([...document.fonts].map((font) => font.load()));
  const drawn = await Promise.all(panels.map(draw));
  createRoot(document.getElementById('root')).render(
    <ThemeContext.Provider value={theme}>
      <GlobalStyles />
      <style>{'* { box-sizing: border-box } body, ul { margin: 0; padding: 0 }'}</style>
      <header style={{ padding: MARGIN }}>
        <h4>{title}</h4>
        A preview with Grafana's components, not Grafana itself
      </header>
      {drawn}
    </ThemeContext.Provider>);
}

main();
