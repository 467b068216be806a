// Runs before a Node.js adapter. It chooses where packages come from, and shortens fatal errors.
"use strict";
const fs = require("node:fs");
const path = require("node:path");
const { isMainThread } = require("node:worker_threads");

const helper = path.join(__dirname, "../sdk/node/lockmark");
const links = process.env.LOCKMARK_NODE_LINKS;
const loader = /** @type {any} */ (require("node:module"));

/**
 * The loader's hooks are not public, so this exits unless a probe shows that they work.
 * @param {string} hooks @param {() => boolean} probe
 */
function checkHooks(hooks, probe) {
  try {
    if (!isMainThread || probe()) return;
  } catch {
    // A missing or ignored hook can also make the probe throw.
  }
  const problem = `cannot load the adapter: Node.js ${process.version} lacks or ignores ${hooks}`;
  fs.writeSync(2, `lockmark: ${problem}; put Node.js 20, 22, 24 or 26 first on PATH\n`);
  process.exit(2);
}
module.exports = { checkHooks };

// The installed helper library comes before a copy in the project, which may be out of date.
const aliases = new Map([["lockmark", `${helper}/index.js`], ["lockmark-probe", __filename]]);
const usualFile = loader._resolveFilename;
loader._resolveFilename = (/** @type {string} */ name, /** @type {unknown[]} */ ...rest) =>
  usualFile.call(loader, aliases.get(name) ?? name, ...rest);
const loadProbe = () => loader.createRequire(__filename)("lockmark-probe");
checkHooks("Module._resolveFilename", () => loadProbe().checkHooks === checkHooks);

// Local code finds the packages that node_packages.cjs has linked before any others. Node.js would
// otherwise prefer a node_modules folder, which may hold an old copy or another checkout.
const usualPaths = loader._nodeModulePaths;
loader._nodeModulePaths = (/** @type {string} */ folder) =>
  links && !folder.includes("/node_modules/") ? [links, ...usualPaths(folder)] : usualPaths(folder);
if (links) {
  const firstPath = () => loader.createRequire("/probe.js").resolve.paths("probe")[0];
  checkHooks("Module._nodeModulePaths", () => firstPath() === links);
}

/** Node.js would quote its own source and list its own frames. @param {any} error */
function reportFatalError(error) {
  const isHandled = process.listenerCount("uncaughtException") > 0;
  if (isHandled || process.hasUncaughtExceptionCaptureCallback()) return;
  const trace = require(`${helper}/stack.js`).traceOf(error);
  // Only Node.js itself can print where an ES module has a syntax error.
  if (error instanceof SyntaxError && !/:\d+/.test(trace)) {
    error.stack = trace;
    return;
  }
  fs.writeSync(2, `${trace.replace(/^Require stack:\n(- .*\n)+/m, "")}\n`);
  process.exit(1);
}

if (isMainThread) process.on("uncaughtExceptionMonitor", reportFatalError);
