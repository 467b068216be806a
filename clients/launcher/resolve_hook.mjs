// Lets ES modules import the helper library, linked packages and the packages in NODE_PATH.
import fs from "node:fs";
import path from "node:path";
import process from "node:process";
import { pathToFileURL, URL } from "node:url";

const helper = new URL("../sdk/node/lockmark/index.js", import.meta.url).href;
const links = process.env.LOCKMARK_NODE_LINKS;

/** @type {import("node:module").ResolveHook} */
export async function resolve(specifier, context, next) {
  if (specifier === "lockmark") return next(helper, context);
  const name = /^(@[^/]+\/)?\w[^/]*/.exec(specifier)?.[0];
  const isLocalImporter = !context.parentURL?.includes("/node_modules/");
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
    throw error;
  }
}
