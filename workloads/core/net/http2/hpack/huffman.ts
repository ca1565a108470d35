// Decodes the Huffman code of HPACK (RFC 7541 section 5.2 and appendix B), four bits at a time. For
// each inner node of the code tree and each nibble, a table gives the next node and the character
// that was completed. A nibble completes at most one character, because every code has at least
// five bits.

/**
 * The code lengths in bits of the characters 0 to 255 and of EOS. `growTree` derives the codes from
 * them.
 */
const CODE_BITS: readonly number[] = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28,
  28, 28, 28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5,
  6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
  7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6,
  7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23,
  23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22,
  22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22,
  23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27,
  27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25,
  24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
];
const EOS = 256;
const NODE_COUNT = 256;
/** The error state, which EOS leads to and which is never left. */
const DEAD = NODE_COUNT;
/** Padding is the beginning of EOS, which is all ones, and shorter than a byte. */
const PADDING_BITS_MAX = 7;

/**
 * The layout of a table entry: the next node times 16 from bit 12 on, whether a character was
 * completed in bit 8, and that character in the low byte.
 */
const NODE_SHIFT = 12;
const HAS_CHARACTER = 0x100;

/**
 * Builds the code tree as two consecutive children per inner node. Each child is an inner node, or
 * the bitwise complement of a leaf's character. Codes of one length are consecutive numbers in the
 * order of their characters, and begin where the shorter codes end, so filling the tree from the
 * left yields appendix B.
 */
function growTree(): Int16Array {
  const children = new Int16Array(NODE_COUNT * 2);
  const order = [...CODE_BITS.keys()].sort(
    (a, b) => (CODE_BITS[a] ?? 0) - (CODE_BITS[b] ?? 0) || a - b,
  );
  let nodeCount = 1;
  let code = 0;
  let codeBits = 0;
  for (const character of order) {
    const bits = CODE_BITS[character] ?? 0;
    code *= 2 ** (bits - codeBits);
    codeBits = bits;
    let node = 0;
    for (let shift = bits - 1; shift > 0; shift -= 1) {
      const child = node * 2 + ((code >>> shift) & 1);
      if (children[child] === 0) children[child] = nodeCount++;
      node = children[child] ?? 0;
    }
    children[node * 2 + (code & 1)] = ~character;
    code += 1;
  }
  return children;
}

function tabulateSteps(children: Int16Array): Int32Array {
  const steps = new Int32Array((NODE_COUNT + 1) * 16);
  for (let at = 0; at < steps.length; at += 1) {
    let node = at >>> 4;
    let ended = 0;
    for (let shift = 3; shift >= 0 && node !== DEAD; shift -= 1) {
      const child = children[node * 2 + ((at >>> shift) & 1)] ?? 0;
      if (child < 0 && ~child !== EOS) ended = HAS_CHARACTER | ~child;
      node = child >= 0 ? child : ~child === EOS ? DEAD : 0;
    }
    steps[at] = (node << NODE_SHIFT) | ended;
  }
  return steps;
}

/**
 * Returns a table, indexed by node times 16, that holds 1 for each node at which a string may end.
 */
function tabulateEnds(children: Int16Array): Uint8Array {
  const ends = new Uint8Array((NODE_COUNT + 1) * 16);
  let node = 0;
  for (let bits = 0; bits <= PADDING_BITS_MAX; bits += 1) {
    ends[node * 16] = 1;
    node = children[node * 2 + 1] ?? 0;
  }
  return ends;
}

const TREE = growTree();
const STEPS = tabulateSteps(TREE);
const ENDS = tabulateEnds(TREE);

/** The maximum decoded size of `length` bytes of Huffman code, at five bits per character. */
export function huffmanBytesMax(length: number): number {
  return Math.ceil((length * 8) / 5);
}

/**
 * Decodes the bytes of `source` from `start` to `end` into `target`, which must have room for
 * {@link huffmanBytesMax}. Returns the number of decoded bytes, or -1 if the input contains EOS or
 * lacks the padding that section 5.2 requires.
 */
export function decodeHuffman(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
): number {
  let node = 0;
  let length = 0;
  // Branch-free: if no character has ended, the next one overwrites the written byte.
  for (let at = start; at < end; at += 1) {
    const byte = source[at] ?? 0;
    const high = STEPS[node | (byte >>> 4)] ?? 0;
    target[length] = high;
    length += (high >>> 8) & 1;
    const low = STEPS[((high >>> NODE_SHIFT) << 4) | (byte & 0xf)] ?? 0;
    target[length] = low;
    length += (low >>> 8) & 1;
    node = (low >>> NODE_SHIFT) << 4;
  }
  return ENDS[node] === 1 ? length : -1;
}
