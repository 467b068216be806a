// Makes local code find the packages that node_packages.cjs has linked before any others. Node.js
// would otherwise prefer a node_modules folder, which may hold an old copy or another checkout.
"use strict";
const links = process.env.LOCKMARK_NODE_LINKS;
const loader = /** @type {{_nodeModulePaths: (folder: string) => string[]}} */ (
  /** @type {unknown} */ (require("node:module"))
);
const usualPaths = loader._nodeModulePaths;

loader._nodeModulePaths = (/** @type {string} */ folder) =>
  links && !folder.includes("/node_modules/") ? [links, ...usualPaths(folder)] : usualPaths(folder);
