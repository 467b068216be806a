// node_typescript_compile.cjs FILE ENTRY [COMPILER]: compiles a TypeScript adapter and the local
// files that it imports, and writes these files into the cache entry:
//   program.json  a Program, for node_typescript_run.cjs
//   inputs        the files that the result depends on
// Without COMPILER, it uses the project's, and exits with status 3 if that has no suitable API.
// Only the TypeScript compiler supports emitDecoratorMetadata. Type errors are left to the project.
"use strict";
const fs = require("node:fs");
const { createRequire } = require("node:module");
const path = require("node:path");
const { pathToFileURL } = require("node:url");
const vm = require("node:vm");

/**
 * @typedef {object} LocalModule
 * @property {Record<string, string>} imports the local file for each specifier
 * @property {string} [code] missing if Node.js runs the file as it is
 * @property {boolean} [isEsm]
 * @property {string[]} [exports]
 * @typedef {{modules: Record<string, LocalModule>, configs: string[]}} Program
 * @typedef {import("typescript").CompilerOptions} Options
 * @typedef {import("typescript").Diagnostic} Diagnostic
 * @typedef {import("typescript").SourceFile} SourceFile
 */

const NO_COMPILER = 3;
const MAX_ERRORS = 5;
const adapter = fs.realpathSync(process.argv[2]);
const entry = process.argv[3];
const links = process.env.LOCKMARK_NODE_LINKS;
/** @type {Set<string>} */ const inputs = new Set();
/** @type {Set<string>} */ const configs = new Set();
/** @type {Program["modules"]} */ const modules = {};

const isInstalled = (/** @type {string} */ file) => file.includes("/node_modules/");
const isDeclaration = (/** @type {string} */ file) => /\.d\.[cm]?ts$/.test(file);
const isTypeScript = (/** @type {string} */ file) => /\.([cm]?ts|tsx)$/.test(file);

/** @returns {typeof import("typescript")} */
function loadCompiler() {
  if (process.argv[4]) return require(process.argv[4]);
  try {
    const load = createRequire(adapter);
    const [major, minor] = load("typescript/package.json").version.split(".").map(Number);
    inputs.add(load.resolve("typescript/package.json"));
    if (major === 6 || (major === 5 && minor >= 3)) return load("typescript");
  } catch {
    // The project has none.
  }
  process.exit(NO_COMPILER);
}

const ts = loadCompiler();

/** @param {readonly Diagnostic[]} diagnostics */
function failOn(diagnostics) {
  if (diagnostics.length === 0) return;
  for (const { file, start = 0, code, messageText } of diagnostics.slice(0, MAX_ERRORS)) {
    const message = `error TS${code}: ${ts.flattenDiagnosticMessageText(messageText, "\n")}`;
    if (!file) {
      console.error(message);
      continue;
    }
    const { line, character } = file.getLineAndCharacterOfPosition(start);
    const source = file.text.split("\n")[line].trimEnd();
    console.error(`${file.fileName}:${line + 1}:${character + 1}: ${message}\n${source}`);
  }
  process.exit(1);
}

/** A package that tsconfig.json extends may be in lockmark's cache. @param {string} file */
function linked(file) {
  const inLinks = links && file.replace(/^.*\/node_modules(?=\/|$)/, () => links);
  return inLinks && fs.existsSync(inLinks) ? inLinks : file;
}

/** @param {string} config @returns {Options} */
function readConfig(config) {
  /** @type {import("typescript").ParseConfigFileHost} */
  const host = {
    ...ts.sys,
    readDirectory: () => [],
    directoryExists: (folder) => ts.sys.directoryExists(linked(folder)),
    realpath: (file) => ts.sys.realpath?.(linked(file)) ?? file,
    fileExists: (file) => ts.sys.fileExists(linked(file)),
    readFile(file) {
      inputs.add(linked(file));
      if (!file.endsWith("/package.json")) configs.add(linked(file));
      return ts.sys.readFile(linked(file));
    },
    onUnRecoverableConfigFileDiagnostic: (diagnostic) => failOn([diagnostic]),
  };
  const parsed = ts.getParsedCommandLineOfConfigFile(config, undefined, host);
  if (!parsed) return {};
  // Unknown options may be those of a later compiler. A syntax error or a missing base is fatal.
  const errors = ts.getConfigFileParsingDiagnostics(parsed);
  failOn(errors.filter(({ code }) => code < 2000 || [5083, 6053].includes(code)));
  return parsed.options;
}

/** @type {Map<string, Options>} */
const optionsByFolder = new Map();

/** The options of the nearest tsconfig.json. @param {string} folder @returns {Options} */
function optionsIn(folder) {
  let options = optionsByFolder.get(folder);
  if (options) return options;
  const config = path.join(folder, "tsconfig.json");
  const tops = ["/", process.env.HOME, process.env.LOCKMARK_ADAPTER_COPY];
  inputs.add(config).add(path.join(folder, "package.json"));
  if (fs.existsSync(config)) options = readConfig(config);
  else if (tops.includes(folder) || fs.existsSync(path.join(folder, ".git"))) options = {};
  else options = optionsIn(path.dirname(folder));
  optionsByFolder.set(folder, options);
  return options;
}

/** The project's options that change what the code means, with output that Node.js 20 runs. */
function emitOptions() {
  const project = optionsIn(path.dirname(adapter));
  const { ES5, ES2022 } = ts.ScriptTarget;
  const target = project.target ?? (configs.size > 0 && ts.version < "6" ? ES5 : ES2022);
  const usesFactory = project.jsx === ts.JsxEmit.React;
  const kept = Object.entries(project).filter(([name]) =>
    /decorator|strict|jsx|verbatim|preserve(Const|Value)|isolatedModules|interop/i.test(name),
  );
  return /** @type {Options} */ ({
    ...Object.fromEntries(kept),
    useDefineForClassFields: project.useDefineForClassFields ?? target >= ES2022,
    target: ES2022,
    module: ts.ModuleKind.NodeNext,
    moduleResolution: ts.ModuleResolutionKind.NodeNext,
    jsx: usesFactory ? ts.JsxEmit.React : ts.JsxEmit.ReactJSX,
    lib: ["lib.es2022.d.ts"],
    types: [],
    allowJs: true,
    sourceMap: true,
    outDir: entry,
  });
}

/**
 * Resolves as a bundler does, which accepts the imports of every other mode.
 * @param {string} name @param {SourceFile} importer
 */
function resolve(name, importer) {
  const from = importer.fileName;
  const isLocal = !isInstalled(from);
  const project = isLocal ? optionsIn(path.dirname(from)) : {};
  const options = {
    ...project,
    module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler,
    customConditions: ["node", ...(project.customConditions ?? [])],
    allowJs: true,
    resolveJsonModule: true,
    preserveSymlinks: false,
    traceResolution: false,
  };
  const packageName = /^(@[^/]+\/)?\w[^/]*/.exec(name)?.[0];
  const isLinked = isLocal && links && packageName && fs.existsSync(path.join(links, packageName));
  const start = isLinked ? `${links}.ts` : from;
  const wanted = name === "lockmark" ? path.join(__dirname, "../sdk/node/lockmark/index.js") : name;
  const mode = importer.impliedNodeFormat;
  const found = ts.resolveModuleName(wanted, start, options, ts.sys, undefined, undefined, mode);
  const module = found.resolvedModule;
  if (!module || !isLocal || name === "lockmark" || isDeclaration(from)) return module;
  const file = module.resolvedFileName;
  const isSource = isTypeScript(file) && !isDeclaration(file);
  // Node.js resolves packages itself, except for a workspace package that exposes its sources.
  if (isInstalled(file) || (module.isExternalLibraryImport && !isSource)) return module;
  const runnable = file.replace(/\.d\.([cm]?)ts$/, ".$1js");
  if (fs.existsSync(runnable)) modules[from].imports[name] = fs.realpathSync(runnable);
  return { ...module, resolvedFileName: fs.realpathSync(file), isExternalLibraryImport: false };
}

/** @param {Options} options */
function createProgram(options) {
  const { CommonJS, ESNext } = ts.ModuleKind;
  const host = ts.createCompilerHost(options);
  const { getSourceFile } = host;
  // require() cannot load an ES module, so a CommonJS adapter gets CommonJS throughout.
  const isEsm = ts.getImpliedNodeFormatForFile(adapter, undefined, host, options) === ESNext;
  host.getSourceFile = (file, settings, ...rest) => {
    const isSource = !isInstalled(file) && !isDeclaration(file);
    if (isSource) modules[file] = { imports: {} };
    if (!isInstalled(file)) inputs.add(file);
    const source = getSourceFile(file, settings, ...rest);
    // Reports a typo before the declarations of all packages have been parsed.
    if (isSource && isTypeScript(file)) failOn(/** @type {any} */ (source)?.parseDiagnostics ?? []);
    if (source && isSource && !isEsm && isTypeScript(file)) source.impliedNodeFormat = CommonJS;
    return source;
  };
  host.resolveModuleNameLiterals = (names, _file, _reference, _options, importer) =>
    names.map(({ text }) => ({ resolvedModule: resolve(text, importer) }));
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseForTypeErrors;
  // Global types, such as those of Node.js, take long to parse and affect only this metadata.
  if (!options.emitDecoratorMetadata) {
    host.resolveTypeReferenceDirectiveReferences = (names) =>
      names.map(() => ({ resolvedTypeReferenceDirective: undefined }));
  }
  return ts.createProgram([adapter], options, host);
}

/**
 * Some syntax errors, such as a misplaced await, are found only by the type checker. Node.js would
 * report them with the line number of the compiled code.
 * @param {import("typescript").Program} program @param {SourceFile} source @param {LocalModule} out
 */
function checkOutput(program, source, { code = "", isEsm }) {
  const REDECLARED = 2451;
  try {
    new (isEsm ? vm.SourceTextModule : vm.Script)(code);
  } catch {
    const all = program.getSemanticDiagnostics(source);
    failOn(all.filter((found) => found.code < 2000 || found.code === REDECLARED));
  }
}

/** @param {import("typescript").Program} program @param {SourceFile} source */
function emit(program, source) {
  failOn(program.getSyntacticDiagnostics(source));
  let [code, map] = ["", "{}"];
  program.emit(source, (name, text) => (name.endsWith(".map") ? (map = text) : (code = text)));
  const sources = [pathToFileURL(source.fileName).href];
  const inline = Buffer.from(JSON.stringify({ ...JSON.parse(map), sources })).toString("base64");
  const checker = program.getTypeChecker();
  const symbol = checker.getSymbolAtLocation(source);
  const output = Object.assign(modules[source.fileName], {
    code: code.replace(/(sourceMappingURL=).*\s*$/, `$1data:application/json;base64,${inline}`),
    isEsm: source.impliedNodeFormat === ts.ModuleKind.ESNext,
    exports: symbol ? checker.getExportsOfModule(symbol).map(({ name }) => name) : [],
  });
  checkOutput(program, source, output);
}

const program = createProgram(emitOptions());
for (const source of program.getSourceFiles()) {
  const file = source.fileName;
  if (!(file in modules) || file.endsWith(".json")) continue;
  // With allowJs, a CommonJS project may have import statements in its JavaScript files.
  const isCommonJs = source.impliedNodeFormat === ts.ModuleKind.CommonJS;
  const needsModules = isCommonJs && /^(import|export)\s/m.test(source.text);
  if (isTypeScript(file) || needsModules) emit(program, source);
}
const write = (/** @type {string} */ name, /** @type {string} */ text) =>
  fs.writeFileSync(path.join(entry, name), text);
write("program.new", JSON.stringify({ modules, configs: [...configs] }));
fs.renameSync(path.join(entry, "program.new"), path.join(entry, "program.json"));
write("inputs", [...inputs].map((file) => `${file}\n`).join(""));
