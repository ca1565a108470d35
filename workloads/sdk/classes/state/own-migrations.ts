// A class may keep a list of functions in `static migrations` and run them itself. The host must
// not run these too: it would replace the object's fields with what they return. Reflection cannot
// tell the two kinds of list apart, so the class's text is searched for a read of the list.

const COMMENT = /(?<!\S)\/\/.*|(?<!\S)\/\*[^]*?\*\//;
/** Matches a list that extends that of a base class, in source and in compiled form. */
const CONTINUED = /(?:static\s+migrations\s*=|"migrations",)\s*(?:\[\s*\.\.\.)?[\w$]+\.migrations/;
/** Matches a read of the list's length, which does not count as running it. */
const COUNTED = /\.migrations\??\.length\b/;
const NO_READ = new RegExp(`${COMMENT.source}|${CONTINUED.source}|${COUNTED.source}`, "g");
const MEMBER = String.raw`(?:\.migrations\b|\[["']migrations["']\])(?!\s*=[^=])`;
const READ_IN_CLASS = new RegExp(
  String.raw`(?<!\.\.)${MEMBER}|\bmigrations\b[\w$\s,:]{0,200}\}\s*=(?![=>])`,
);
/** The CLI begins every bundle with an import of this name. */
const BUNDLE_MARK = "__oaasCreateRequire";
/**
 * Matches a read of the list from a class, and captures the class's name. Other reads in a bundle
 * may belong to its packages.
 */
const READ_IN_BUNDLE = new RegExp(String.raw`(?<![\w$])([\w$]+)${MEMBER}`, "g");

const readInModule = new WeakSet<object>();

/** Whether the class, a base class, or its module (see {@link noteModule}) reads the list. */
export function readsOwnMigrations(target: unknown): boolean {
  if (typeof target !== "function") return false;
  const text = Function.prototype.toString.call(target).replaceAll(NO_READ, "");
  if (readInModule.has(target) || READ_IN_CLASS.test(text)) return true;
  return readsOwnMigrations(Object.getPrototypeOf(target));
}

/** Registers the text of the class's module, so that reads outside of the class are found too. */
export function noteModule(target: abstract new () => object, text: string): void {
  const code = text.replaceAll(NO_READ, "");
  const names = ["constructor", target.name, `_${target.name}`];
  const isRead = code.includes(BUNDLE_MARK)
    ? [...code.matchAll(READ_IN_BUNDLE)].some(([, name = ""]) => names.includes(name))
    : READ_IN_CLASS.test(code);
  if (isRead) readInModule.add(target);
}
