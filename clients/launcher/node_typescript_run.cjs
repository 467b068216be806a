// node_typescript_run.cjs FILE [ARGUMENT...]: runs what node_typescript_compile.cjs has compiled.
// Each module keeps the path of its source, so packages, __dirname and stack traces are unchanged.
"use strict";
const fs = require("node:fs");
const { register } = require("node:module");
const path = require("node:path");
const { pathToFileURL } = require("node:url");
const { checkHooks } = require("./node_preload.cjs");

/** @type {import("./node_typescript_compile.cjs").Program} */
const { modules } = JSON.parse(fs.readFileSync(process.env.LOCKMARK_NODE_PROGRAM ?? "", "utf8"));
const loader = /** @type {any} */ (require("node:module"));

const usualFile = loader._resolveFilename;
/** @param {string} name @param {NodeModule | undefined} parent @param {unknown[]} rest */
loader._resolveFilename = (name, parent, ...rest) => {
  const imports = modules[parent?.filename ?? ""]?.imports ?? {};
  const wanted = Object.hasOwn(imports, name) ? imports[name] : name;
  return usualFile.call(loader, wanted, parent, ...rest);
};

checkHooks("Module._extensions", () => typeof loader._extensions[".js"] === "function");
// Node.js also gives this function the files whose extension it does not know.
const loadJavaScript = loader._extensions[".js"];
/** @param {any} module @param {string} file */
function load(module, file) {
  const code = modules[file]?.code;
  if (code !== undefined) return module._compile(code, file);
  if (!/\.[cm]?ts$/.test(file)) return loadJavaScript(module, file);
  throw new Error(`${file} was not compiled; load it with import instead of require()`);
}
loader._extensions[".js"] = load;
loader._extensions[".ts"] = load;

// The probe must be an existing TypeScript file, and this one does nothing if Node.js runs it.
const probe = fs.realpathSync(path.join(__dirname, "../sdk/node/lockmark/index.d.ts"));
checkHooks("Module._load, _extensions or _compile", () => {
  modules[probe] = { code: "module.exports = true;", imports: {}, isEsm: false };
  const isCompiled = loader._load(probe, null, false) === true;
  delete modules[probe];
  delete require.cache[probe];
  return isCompiled;
});

process.argv.splice(1, 1);
const adapter = fs.realpathSync(process.argv[1]);
// The hooks cost a thread, so CommonJS code gets them only if it needs them.
if (Object.values(modules).some(({ isEsm, code = "" }) => isEsm || /\bimport\(/.test(code))) {
  require("./register_hook.cjs");
  register(pathToFileURL(path.join(__dirname, "node_typescript_hook.mjs")));
}
// The loader's own frames would push a failed import out of a stack trace of the usual length.
const usualLimit = Error.stackTraceLimit;
const loadingLimit = (Error.stackTraceLimit *= 3);
if (modules[adapter].isEsm) import(pathToFileURL(adapter).href);
else loader._load(adapter, null, true);
if (Error.stackTraceLimit === loadingLimit) Error.stackTraceLimit = usualLimit;
