// Lets ES modules import the helper library and the packages in NODE_PATH.
import path from "node:path";
import process from "node:process";
import { pathToFileURL, URL } from "node:url";

const helper = new URL("../sdk/node/lockmark/index.js", import.meta.url).href;

/** @type {import("node:module").ResolveHook} */
export async function resolve(specifier, context, next) {
  if (specifier === "lockmark") return next(helper, context);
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
