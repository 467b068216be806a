// Lets ES modules import the helper library, linked packages and the packages in NODE_PATH.
import fs from "node:fs";
import path from "node:path";
import process from "node:process";
import { fileURLToPath, pathToFileURL, URL } from "node:url";

const helper = new URL("../sdk/node/lockmark/index.js", import.meta.url).href;
const links = process.env.LOCKMARK_NODE_LINKS;

/**
 * Node.js names the file with the failed import, but not the line.
 * @param {unknown} error @param {string} specifier @param {string | undefined} parentURL
 */
function withPlace(error, specifier, parentURL) {
  if (!(error instanceof Error) || !parentURL?.startsWith("file:")) return error;
  const file = fileURLToPath(parentURL);
  if (!fs.existsSync(file) || !fs.statSync(file).isFile()) return error;
  const isImport = (/** @type {string} */ text) => text.split(/["']/).includes(specifier);
  const line = fs.readFileSync(file, "utf8").split("\n").findIndex(isImport) + 1;
  if (line > 0) error.stack = `${error}\n    at ${file}:${line}:1`;
  return error;
}

/** @type {import("node:module").ResolveHook} */
export async function resolve(specifier, context, next) {
  if (specifier === "lockmark") return next(helper, context);
  const { parentURL } = context; // next() overwrites it
  const name = /^(@[^/]+\/)?\w[^/]*/.exec(specifier)?.[0];
  const isLocalImporter = !parentURL?.includes("/node_modules/");
  if (links && name && isLocalImporter && fs.existsSync(path.join(links, name))) {
    return next(specifier, { ...context, parentURL: pathToFileURL(links).href });
  }
  try {
    return await next(specifier, context);
  } catch (error) {
    for (const folder of (process.env.NODE_PATH ?? "").split(path.delimiter)) {
      try {
        return await next(specifier, { ...context, parentURL: pathToFileURL(folder).href });
      } catch {
        // The next folder may have the package.
      }
    }
    throw withPlace(error, specifier, parentURL);
  }
}
