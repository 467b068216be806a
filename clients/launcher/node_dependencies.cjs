// node_dependencies.cjs FILE: lists the files and packages that a Node.js adapter loads, in the
// format of describe.sh. It resolves them as Node.js would, but runs none of them.
"use strict";
const fs = require("node:fs");
const { createRequire, isBuiltin } = require("node:module");
const path = require("node:path");

const HELPER = path.join(__dirname, "../sdk/node/lockmark");
const IMPORT = /\b(?:require\s*\(|import\s*\(?|from)\s*["'`]([^"'`\s$]+)["'`]/g;
const COMPUTED_IMPORT = /(?<![.\w])(?:require|import)\s*\(\s*(?!["'][^"']*["']\s*[,)])[^\s)]/;
const COMMENT_LINE = /^\s*(\/\/|\/?\*).*/gm;

const compiled = process.env.LOCKMARK_NODE_PROGRAM;
/** @type {import("./node_typescript_compile.cjs").Program} */
const { modules, configs } = compiled
  ? JSON.parse(fs.readFileSync(compiled, "utf8"))
  : { modules: {}, configs: [] };

/** @type {Set<string>} */
const seen = new Set();
const isNew = (/** @type {string} */ place) => !seen.has(place) && Boolean(seen.add(place));
const print = (/** @type {string[]} */ ...fields) => console.log(fields.join("\t"));
const isInstalled = (/** @type {string} */ place) => place.includes("/node_modules/");

/** The folder of a package, as seen from a file. */
function findPackage(/** @type {string} */ name, /** @type {string} */ from) {
  const parents = createRequire(from).resolve.paths(name) ?? [];
  const found = parents.map((at) => path.join(at, name)).find((at) => fs.existsSync(at));
  return found && fs.realpathSync(found);
}

/** @returns {{version?: string, os?: unknown, cpu?: unknown} & Record<string, object>} */
function manifestOf(/** @type {string} */ folder) {
  const file = path.join(folder, "package.json");
  return fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, "utf8")) : {};
}

function addPackage(/** @type {string} */ name, /** @type {string} */ folder) {
  if (!isNew(folder)) return;
  const manifest = manifestOf(folder);
  // A package for one platform is part of the package that chooses it.
  if (isInstalled(folder) && (manifest.os || manifest.cpu) && name.includes(process.arch)) return;
  print("dependency", name, isInstalled(folder) ? (manifest.version ?? "") : "", folder);
  const { dependencies, optionalDependencies, peerDependencies } = manifest;
  const needed = { ...dependencies, ...optionalDependencies, ...peerDependencies };
  for (const other of Object.keys(needed)) {
    const found = findPackage(other, path.join(folder, "package.json"));
    if (found) addPackage(other, found);
  }
}

function resolveFile(/** @type {string} */ specifier, /** @type {string} */ from) {
  try {
    return createRequire(from).resolve(specifier);
  } catch {
    return undefined; // an optional import, or a package that only has ES module exports
  }
}

function scan(/** @type {string} */ file) {
  const { code, imports = {} } = modules[file] ?? {};
  if (code === undefined && !/\.[cm]?js$/.test(file)) return;
  const text = (code ?? fs.readFileSync(file, "utf8")).replace(COMMENT_LINE, "");
  if (COMPUTED_IMPORT.test(text)) {
    print("gap", `${path.basename(file)} computes the name of a module that it loads`);
  }
  for (const [, specifier] of text.matchAll(IMPORT)) {
    if (isBuiltin(specifier)) continue;
    if (Object.hasOwn(imports, specifier)) {
      addFile(imports[specifier]);
      continue;
    }
    const name = /^(@[^/]+\/)?\w[^/]*/.exec(specifier)?.[0];
    const folder = name === "lockmark" ? HELPER : name && findPackage(name, file);
    if (name && folder) addPackage(name, folder);
    const target = resolveFile(specifier, file);
    if (!target || name === "lockmark" || !isNew(target)) continue;
    if (!folder) print("dependency", path.basename(target), "", target);
    if (!folder || !isInstalled(target)) scan(target);
  }
}

function addFile(/** @type {string} */ file) {
  if (!isNew(file)) return;
  print("dependency", path.basename(file), "", file);
  scan(file);
}

// A file that is imported only for its types can still change the code, as a const enum does.
if (compiled) [...Object.keys(modules), ...configs].forEach(addFile);
else scan(fs.realpathSync(process.argv[2]));
