// node_packages.cjs MANIFEST ENTRY NAMES: decides where each dependency of a package.json comes
// from, including the devDependencies among the lines of NAMES, and writes into the cache entry:
//   package.json        the dependencies that npm must install, if there are any
//   links/node_modules  links to local libraries, and to the packages that npm installs
//   inputs              the files that the decision depends on
"use strict";
const fs = require("node:fs");
const { createRequire } = require("node:module");
const path = require("node:path");

/**
 * @typedef {object} Manifest
 * @property {string} [name]
 * @property {string} [version]
 * @property {Record<string, string>} [dependencies]
 * @property {Record<string, string>} [devDependencies]
 * @property {string[] | {packages?: string[]}} [workspaces]
 * @property {Record<string, {version?: string}>} [packages] only in a lock file
 */

const home = path.dirname(process.argv[2]);
const entry = process.argv[3];
const named = process.argv[4].split("\n");
/** @type {Set<string>} */
const inputs = new Set();
/** @type {Map<string, string>} */
const links = new Map();
/** @type {Record<string, string>} */
const missing = {};

/** @returns {Manifest} */
function read(/** @type {string} */ folder, name = "package.json") {
  const file = path.join(folder, name);
  inputs.add(file);
  return fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, "utf8")) : {};
}

/** The folders of the workspaces that the package in `root` declares. */
function membersOf(/** @type {string} */ root) {
  const { workspaces = [] } = read(root);
  return (Array.isArray(workspaces) ? workspaces : (workspaces.packages ?? [])).flatMap((glob) => {
    const parent = path.resolve(root, glob.replace(/\*+$/, ""));
    if (!glob.endsWith("*")) return [parent];
    return fs.existsSync(parent) ? fs.readdirSync(parent).map((n) => path.join(parent, n)) : [];
  });
}

/** The packages, by name, of the workspace that the adapter's folder heads or belongs to. */
function findWorkspace() {
  let members = membersOf(home);
  for (const up of ["..", "../..", "../../.."]) {
    if (members.length > 0) break;
    const siblings = membersOf(path.resolve(home, up));
    if (siblings.includes(path.resolve(home))) members = siblings;
  }
  return new Map(members.map((folder) => [read(folder).name ?? "", folder]));
}

/** Only exact versions and ranges with ^ or ~ are compared. */
function fits(/** @type {string} */ version, /** @type {string} */ range) {
  const [, operator, wanted] = /^([~^]?)(\d+\.\d+\.\d+\S*)$/.exec(range) ?? [];
  if (!wanted || version === wanted) return true;
  const shared = operator === "^" && !wanted.startsWith("0.") ? 1 : 2;
  const prefix = wanted.split(".").slice(0, shared).join(".") + ".";
  const isNewer = version.localeCompare(wanted, "en", { numeric: true }) > 0;
  return operator !== "" && version.startsWith(prefix) && isNewer;
}

function install(/** @type {string} */ name, /** @type {string} */ range) {
  missing[name] = range;
  links.set(name, path.join(entry, "node_modules", name));
}

const workspace = findWorkspace();
workspace.delete("");
const locked = read(home, "package-lock.json").packages ?? {};

function addLibrary(/** @type {string} */ name, /** @type {string} */ folder) {
  if (links.has(name)) return;
  if (!fs.existsSync(folder)) throw new Error(`the dependency ${name} is missing from ${folder}`);
  if (fs.statSync(folder).isFile()) {
    inputs.add(folder);
    install(name, `file:${folder}`);
    return;
  }
  links.set(name, folder);
  addDependencies(folder);
}

function addDependencies(/** @type {string} */ folder) {
  const { dependencies = {}, devDependencies = {} } = read(folder);
  const { resolve } = createRequire(path.join(folder, "package.json"));
  const all = folder === home ? { ...devDependencies, ...dependencies } : dependencies;
  for (const [name, range] of Object.entries(all)) {
    if (name === "lockmark" || links.has(name)) continue;
    const local = /^(?:file:|link:|(?=\.{0,2}\/))(.+)/.exec(range)?.[1] ?? workspace.get(name);
    if (local) {
      addLibrary(name, path.resolve(folder, local));
    } else if (name in dependencies || named.includes(name)) {
      const found = resolve.paths(name)?.find((at) => fs.existsSync(path.join(at, name)));
      const version = found && (read(path.join(found, name)).version ?? "");
      const isOwn = found === path.join(folder, "node_modules");
      const wanted = isOwn ? range : (locked[`node_modules/${name}`]?.version ?? range);
      if (version === undefined || !fits(version, wanted)) install(name, range);
    }
  }
}

try {
  addDependencies(home);
  if (read(home).workspaces) for (const [name, folder] of workspace) addLibrary(name, folder);
} catch (error) {
  console.error(`lockmark: ${error instanceof Error ? error.message : error}`);
  process.exit(1);
}
for (const [name, target] of links) {
  const link = path.join(entry, "links/node_modules", name);
  fs.mkdirSync(path.dirname(link), { recursive: true });
  fs.symlinkSync(target, link);
}
if (Object.keys(missing).length > 0) {
  fs.writeFileSync(path.join(entry, "package.json"), JSON.stringify({ dependencies: missing }));
}
fs.writeFileSync(path.join(entry, "inputs"), [...inputs].map((file) => `${file}\n`).join(""));
