// Which callers may call a function of a class or use an entry of its objects: all, functions of
// its package, or of the class itself.

/** Whether functions of the class `caller`, undefined for an external caller, may do it. */
export function mayCall(access: string, cls: string, caller: string | undefined): boolean {
  // Unset is upstream's default; a modifier that we do not know is the narrowest.
  if (access === "Public" || access === "") return true;
  if (caller === undefined) return false;
  return caller === cls || (access === "Internal" && packageOf(caller) === packageOf(cls));
}

/** "package.Class": a package has dots of its own, a class has none. */
export function packageOf(cls: string): string {
  return cls.slice(0, Math.max(0, cls.lastIndexOf(".")));
}
