// Installs resolve_hook.mjs before an ES module adapter loads. Requires Node.js 18.19 or 20.6.
"use strict";
const { register } = require("node:module");
const { pathToFileURL } = require("node:url");
const { isMainThread } = require("node:worker_threads");

if (isMainThread) register("./resolve_hook.mjs", pathToFileURL(__filename));
