// Prints a package.json with those dependencies of the given one that are not installed, or nothing
// if all are installed.
"use strict";
const fs = require("node:fs");
const { createRequire } = require("node:module");
const path = require("node:path");

const manifest = process.argv[2];
const { dependencies = {} } = JSON.parse(fs.readFileSync(manifest, "utf8"));
const { resolve } = createRequire(manifest);

/** @param {string} name */
const isInstalled = (name) =>
  name === "lockmark" || resolve.paths(name)?.some((at) => fs.existsSync(path.join(at, name)));

const missing = Object.entries(dependencies).filter(([name]) => !isInstalled(name));
if (missing.length > 0) console.log(JSON.stringify({ dependencies: Object.fromEntries(missing) }));
