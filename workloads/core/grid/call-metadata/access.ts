// Which callers may call a function of a class or use an entry of its objects: all, functions of
// its package, or of the class itself.

/**
 * Whether this access modifier of the class `cls` admits functions of the class `caller`, which is
 * undefined for an external caller.
 */
export function mayCall(access: string, cls: string, caller: string | undefined): boolean {
  // An unset modifier gets upstream's default, Public. An unknown one gets the narrowest access.
  if (access === "Public" || access === "") return true;
  if (caller === undefined) return false;
  return caller === cls || (access === "Internal" && packageOf(caller) === packageOf(cls));
}

/**
 * Returns the package of "package.Class". A package name may contain dots, and a class name cannot.
 */
export function packageOf(cls: string): string {
  return cls.slice(0, Math.max(0, cls.lastIndexOf(".")));
}
