// would_compile.cjs PROJECT FILE: exits with status 0 if a tsconfig of the project may include
// FILE. It reads only the first part of each pattern, so it errs on the side of "yes".
"use strict";
const fs = require("node:fs");
const path = require("node:path");

const [project, file] = process.argv.slice(2);
const top = path.relative(project, file).split("/")[0];

/** @returns {string[] | undefined} */
function listOf(/** @type {string} */ text, /** @type {string} */ name) {
  const list = new RegExp(`"${name}"\\s*:\\s*\\[([^\\]]*)`).exec(text)?.[1];
  if (list === undefined) return undefined;
  return [...list.matchAll(/"([^"]*)"/g)].map(([, pattern]) => path.normalize(pattern));
}

function includesFile(/** @type {string} */ name) {
  const text = fs.readFileSync(path.join(project, name), "utf8").replace(/^\s*\/\/.*/gm, "");
  const excluded = [top, `${top}/`, `${top}/**`, `${top}/**/*`];
  if (listOf(text, "exclude")?.some((pattern) => excluded.includes(pattern))) return false;
  const patterns = listOf(text, "include");
  if (patterns) return patterns.some((p) => [top, ".", "..", "**", "*"].includes(p.split("/")[0]));
  // A file such as tsconfig.build.json inherits its patterns from tsconfig.json.
  return name === "tsconfig.json" && !/"files"\s*:/.test(text);
}

const configs = fs.readdirSync(project).filter((name) => /^tsconfig.*\.json$/.test(name));
process.exit(configs.some(includesFile) ? 0 : 1);
