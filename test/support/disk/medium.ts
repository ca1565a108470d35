// The model of a disk and its page cache. It decides what a request costs and whether it fails;
// the bytes stay in the real files.
import { PAGE_BYTES, type BadSector, type DiskSetup, type DiskSpeed } from "./messages.ts";

/** A byte range of an open file. */
export interface Access {
  readonly file: string;
  readonly position: number;
  readonly lengthBytes: number;
  /** Whether the range of the real file has anything but holes. */
  readonly hasData: (position: number, lengthBytes: number) => boolean;
}

/** The simulated disk's decision on a request. */
export interface Verdict {
  readonly delayMs: number;
  /** A read may be cut short in front of a bad sector. */
  readonly lengthBytes: number;
  readonly isFailed: boolean;
}

/** The pages that a range touches, and those that it covers completely; the ends are exclusive. */
function pagesOf({ position, lengthBytes }: Access) {
  const [from, to] = [position / PAGE_BYTES, (position + lengthBytes) / PAGE_BYTES];
  const first = Math.floor(from);
  const end = lengthBytes === 0 ? first : Math.ceil(to);
  return { first, end, firstWhole: Math.ceil(from), endWhole: Math.floor(to) };
}

/** The cache is unbounded and starts empty. Only `dropCache` and `break` evict pages. */
export class Medium {
  speed: DiskSpeed;
  readonly counts = { syncs: 0, coldReads: 0, blockingCalls: 0, readErrors: 0, writtenBytes: 0 };
  readonly #warm = new Map<string, Set<number>>();
  readonly #bad = new Map<string, Map<number, BadSector>>();
  readonly #onHealed: (sector: BadSector) => void;

  constructor(setup: DiskSetup, onHealed: (sector: BadSector) => void) {
    this.speed = setup.speed;
    this.#onHealed = onHealed;
    for (const sector of setup.badSectors) this.break(sector);
  }

  break(sector: BadSector): void {
    const sectors = this.#bad.get(sector.file) ?? new Map<number, BadSector>();
    this.#bad.set(sector.file, sectors.set(sector.page, sector));
    this.#warm.get(sector.file)?.delete(sector.page);
  }

  dropCache(): void {
    this.#warm.clear();
  }

  /** The duration of a sync. */
  sync(isBlocking: boolean): number {
    this.counts.syncs += 1;
    if (isBlocking) this.counts.blockingCalls += 1;
    return this.speed.syncMs;
  }

  /** How many bytes from the start of the range are in the cache. */
  cachedBytes(access: Access): number {
    const { first, end } = pagesOf(access);
    const warm = this.#warm.get(access.file);
    let page = first;
    while (page < end && warm?.has(page) === true) page += 1;
    return Math.max(0, Math.min(access.lengthBytes, page * PAGE_BYTES - access.position));
  }

  /**
   * As in Linux, a buffered read returns the bytes in front of a bad sector and fails only if it
   * starts in one. A direct read bypasses the cache and fails as a whole.
   */
  read(access: Access, how: { readonly isDirect: boolean; readonly isBlocking: boolean }): Verdict {
    const { first, end } = pagesOf(access);
    const bad = this.#badIn(access.file, first, end).map(({ page }) => page);
    const goodBytes = Math.min(access.lengthBytes, Math.min(...bad) * PAGE_BYTES - access.position);
    const isFailed = bad.length > 0 && (how.isDirect || goodBytes <= 0);
    const isCold = bad.length > 0 || this.#needsMedium(access, how.isDirect);
    if (isFailed) this.counts.readErrors += 1;
    if (isCold) this.counts.coldReads += 1;
    if (isCold && how.isBlocking) this.counts.blockingCalls += 1;
    const delayMs = isCold ? this.speed.readMs : 0;
    return { delayMs, lengthBytes: isFailed ? 0 : goodBytes, isFailed };
  }

  /** The kernel must read a page before it can change a part of it, and that read can fail. */
  write(access: Access, isBlocking: boolean): Verdict {
    const { first, end, firstWhole, endWhole } = pagesOf(access);
    let delayMs = 0;
    for (const page of first === end ? [] : new Set([first, end - 1])) {
      if (page >= firstWhole && page < endWhole) continue;
      const edge = { ...access, position: page * PAGE_BYTES, lengthBytes: PAGE_BYTES };
      const verdict = this.read(edge, { isDirect: false, isBlocking });
      delayMs += verdict.delayMs;
      if (verdict.isFailed) return { delayMs, lengthBytes: 0, isFailed: true };
    }
    return { delayMs, lengthBytes: access.lengthBytes, isFailed: false };
  }

  /** Records a completed write. The drive remaps the bad sectors that it covers. */
  written(access: Access): void {
    this.counts.writtenBytes += access.lengthBytes;
    this.#heal(access, (sector) => !sector.isPermanent);
    this.fillCache(access);
  }

  /** Records a new hole. The file no longer has the sectors of that range, bad or not. */
  punched(access: Access): void {
    this.#heal(access, () => true);
  }

  /** Puts the readable pages of the range into the cache. */
  fillCache(access: Access): void {
    const { first, end } = pagesOf(access);
    const warm = this.#warm.get(access.file) ?? new Set<number>();
    const bad = this.#bad.get(access.file);
    this.#warm.set(access.file, warm);
    for (let page = first; page < end; page++) if (bad?.has(page) !== true) warm.add(page);
  }

  #needsMedium(access: Access, isDirect: boolean): boolean {
    const { first, end } = pagesOf(access);
    const warm = isDirect ? undefined : this.#warm.get(access.file);
    for (let page = first; page < end; page++) {
      const start = page;
      while (page < end && warm?.has(page) !== true) page += 1;
      if (page === start) continue;
      if (this.speed.hasColdHoles) return true;
      if (access.hasData(start * PAGE_BYTES, (page - start) * PAGE_BYTES)) return true;
    }
    return false;
  }

  #heal(access: Access, isHealed: (sector: BadSector) => boolean): void {
    const { firstWhole, endWhole } = pagesOf(access);
    for (const sector of this.#badIn(access.file, firstWhole, endWhole).filter(isHealed)) {
      this.#bad.get(access.file)?.delete(sector.page);
      this.#onHealed(sector);
    }
  }

  #badIn(file: string, first: number, end: number): readonly BadSector[] {
    const sectors = [...(this.#bad.get(file)?.values() ?? [])];
    return sectors.filter(({ page }) => page >= first && page < end);
  }
}
