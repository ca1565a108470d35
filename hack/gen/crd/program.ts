// Creates the TypeScript program that holds the types of kinds, from any files and any tsconfig.
// Nothing is emitted, so options about emitting are dropped.

import { dirname, relative } from "node:path";

import ts from "typescript";

/** The source files and compiler options of one program. */
export interface ProgramOptions {
  /** The files that declare kinds. Their imports are included automatically. */
  readonly files: readonly string[];
  /** The tsconfig that supplies the compiler options; strict defaults apply if absent. */
  readonly tsconfig?: string;
  /** Shares parsed files between programs; for many small programs in one process. */
  readonly host?: ts.CompilerHost;
}

/** The compiler options used when no tsconfig is given. */
const DEFAULT_OPTIONS: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.NodeNext,
  moduleResolution: ts.ModuleResolutionKind.NodeNext,
  lib: ["lib.es2023.d.ts"],
  types: [],
  allowImportingTsExtensions: true,
  strict: true,
  skipLibCheck: true,
};

/** The defaults of TypeScript 5, which a tsconfig may rely on, and which version 6 has changed. */
const IMPLIED_OPTIONS: ts.CompilerOptions = {
  types: ["*"],
  strict: false,
  noUncheckedSideEffectImports: false,
};

/** Options that concern emitting, or that apply only to the build of a whole project. */
const DROPPED = [
  "out",
  "outDir",
  "outFile",
  "rootDir",
  "declaration",
  "declarationDir",
  "declarationMap",
  "emitDeclarationOnly",
  "composite",
  "incremental",
  "tsBuildInfoFile",
  "isolatedDeclarations",
] as const;

/**
 * Creates and type-checks the program. Throws an error that lists every type error with file and
 * line, because no schema can be derived from types with errors.
 */
export function createTypeProgram(options: ProgramOptions): ts.Program {
  const compilerOptions = { ...optionsOf(options.tsconfig), noEmit: true };
  const program = ts.createProgram({
    rootNames: [...options.files],
    options: compilerOptions,
    ...(options.host === undefined ? {} : { host: options.host }),
  });
  const problems = [
    ...program.getOptionsDiagnostics(),
    ...program.getSyntacticDiagnostics(),
    ...program.getSemanticDiagnostics(),
  ].map(diagnosticText);
  if (problems.length > 0) throw new Error(problems.join("\n"));
  return program;
}

function optionsOf(tsconfig: string | undefined): ts.CompilerOptions {
  if (tsconfig === undefined) return DEFAULT_OPTIONS;
  // The JSON is untyped; parseJsonConfigFileContent checks it.
  const read = ts.readConfigFile(tsconfig, (path) => ts.sys.readFile(path)) as {
    readonly config?: unknown;
    readonly error?: ts.Diagnostic;
  };
  if (read.error !== undefined) throw new Error(diagnosticText(read.error));
  const parsed = ts.parseJsonConfigFileContent(read.config, ts.sys, dirname(tsconfig));
  // Ignore error 18003 (the tsconfig includes no files), because the files are passed explicitly.
  const wrong = parsed.errors.filter((error) => error.code !== 18003);
  if (wrong.length > 0) throw new Error(wrong.map(diagnosticText).join("\n"));
  const dropped = new Set<string>(DROPPED);
  const own = Object.entries(parsed.options).filter(([name]) => !dropped.has(name));
  return { ...IMPLIED_OPTIONS, ...Object.fromEntries(own), ignoreDeprecations: "6.0" };
}

/** Formats a diagnostic as `file:line: message`. */
export function diagnosticText(diagnostic: ts.Diagnostic): string {
  const message = ts.flattenDiagnosticMessageText(diagnostic.messageText, " ");
  const { file, start } = diagnostic;
  return file === undefined ? message : `${positionIn(file, start ?? 0)}: ${message}`;
}

/** Formats an offset as `file:line`, with the path relative to the working directory. */
export function positionIn(file: ts.SourceFile, offset: number): string {
  const path = relative(process.cwd(), file.fileName);
  const shown = path === "" || path.startsWith("..") ? file.fileName : path;
  return `${shown}:${file.getLineAndCharacterOfPosition(offset).line + 1}`;
}

/** The program's own source files, without declaration files and `node_modules`. */
export function ownFiles(program: ts.Program): readonly ts.SourceFile[] {
  return program
    .getSourceFiles()
    .filter((file) => !file.isDeclarationFile && !file.fileName.includes("/node_modules/"));
}
