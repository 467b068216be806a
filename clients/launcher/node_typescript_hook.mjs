// Lets ES modules import what node_typescript_compile.cjs has compiled.
import fs from "node:fs";
import process from "node:process";
import { fileURLToPath, pathToFileURL } from "node:url";

/** @type {import("./node_typescript_compile.cjs").Program} */
const { modules } = JSON.parse(fs.readFileSync(process.env.LOCKMARK_NODE_PROGRAM ?? "", "utf8"));

const moduleAt = (url = "") => (url.startsWith("file:") ? modules[fileURLToPath(url)] : undefined);

/** @type {import("node:module").ResolveHook} */
export async function resolve(specifier, context, next) {
  const imports = moduleAt(context.parentURL)?.imports ?? {};
  if (!Object.hasOwn(imports, specifier)) return next(specifier, context);
  const url = pathToFileURL(imports[specifier]).href;
  const importAttributes = url.endsWith(".json") ? { type: "json" } : undefined;
  return { url, importAttributes, shortCircuit: true };
}

/** Node.js would search the TypeScript source of a CommonJS module for its named exports. */
function wrapCommonJs(/** @type {string} */ url, /** @type {string[]} */ names) {
  const named = names.filter((name) => name !== "default").map((name) => JSON.stringify(name));
  return [
    'import { createRequire } from "node:module";',
    `const all = createRequire(import.meta.url)(${JSON.stringify(fileURLToPath(url))});`,
    "export default all;",
    ...named.map((name, i) => `const e${i} = all[${name}]; export { e${i} as ${name} };`),
  ].join("\n");
}

/** @type {import("node:module").LoadHook} */
export async function load(url, context, next) {
  const { code, isEsm, exports = [] } = moduleAt(url) ?? {};
  if (code === undefined) return next(url, context);
  const source = isEsm ? code : wrapCommonJs(url, exports);
  return { format: "module", source, shortCircuit: true };
}
