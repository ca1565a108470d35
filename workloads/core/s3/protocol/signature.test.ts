// Signatures of requests and of chunks: the worked examples of the S3 API Reference, and fuzzing.
import { describe, expect, it } from "@jest/globals";
import * as fc from "fast-check";

import { signingHashes } from "#workloads/platform/hash/signing.ts";

import { ChunkedDecoder, type ChunkedOptions } from "./chunked.ts";
import { parseClaim, verifyClaim } from "./claim.ts";
import { isRefusal } from "./refusal.ts";
import { presign, signingKeyOf } from "./signature.ts";
import { parseTarget } from "./target.ts";

const RUNS = { seed: 1, numRuns: 500 };
const SECRET = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY";
const NOW_MS = Date.UTC(2013, 4, 24);
const SCOPE = "20130524/us-east-1/s3/aws4_request";
const HEADERS = {
  host: "examplebucket.s3.amazonaws.com",
  range: "bytes=0-9",
  "x-amz-content-sha256": signingHashes.sha256Hex(""),
  "x-amz-date": "20130524T000000Z",
  authorization:
    `AWS4-HMAC-SHA256 Credential=key/${SCOPE},` +
    "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date," +
    "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
};

function verdictOf(target: string, headers: Record<string, string>, nowMs = NOW_MS): string {
  const parsed = parseTarget(target);
  if (isRefusal(parsed)) return parsed.refused;
  const head = { ...parsed, method: "GET", headers: new Map(Object.entries(headers)) };
  const claim = parseClaim(head, nowMs);
  if (isRefusal(claim)) return claim.refused;
  const key = signingKeyOf(claim.accessKeyId === "key" ? SECRET : "", claim.scope, signingHashes);
  return verifyClaim(head, claim, key, signingHashes)?.refused ?? "accepted";
}

function presigned(path: string): string {
  const origin = "http://s3.test";
  const key = { region: "rawstor", accessKeyId: "key", secretAccessKey: SECRET };
  const request = { method: "GET", origin, path, nowMs: NOW_MS, expiresSeconds: 60, ...key };
  return presign(request, signingHashes).slice(origin.length);
}

/** Generates texts that differ from `text` in one of the characters before `end`. */
function damaged(text: string, end = text.length): fc.Arbitrary<string> {
  return fc
    .tuple(fc.nat(end - 1), fc.integer({ min: 0, max: 255 }))
    .map(([at, code]) => text.slice(0, at) + String.fromCharCode(code) + text.slice(at + 1))
    .filter((changed) => changed.toLowerCase() !== text.toLowerCase());
}

describe("a signed request", () => {
  it.each([
    [{}, 0, "accepted"],
    [{}, 901_000, "RequestTimeTooSkewed"],
    [{}, -901_000, "RequestTimeTooSkewed"],
    [{ range: "bytes=0-10" }, 0, "SignatureDoesNotMatch"],
    [{ "x-amz-copy-source": "other/key" }, 0, "AccessDenied"],
    [{ "x-amz-date": "20130525T000000Z" }, 0, "AuthorizationHeaderMalformed"],
    [{ authorization: "AWS key:c2ln" }, 0, "NotImplemented"],
  ])("with %j, after %d ms: %s", (changed, laterMs, want) => {
    expect(verdictOf("/test.txt", { ...HEADERS, ...changed }, NOW_MS + laterMs)).toBe(want);
  });

  it("is refused if any one digit of its signature differs", () => {
    const right = HEADERS.authorization;
    for (let at = right.length - 64; at < right.length; at += 1) {
      const authorization =
        right.slice(0, at) + (right[at] === "0" ? "1" : "0") + right.slice(at + 1);
      expect(verdictOf("/test.txt", { ...HEADERS, authorization })).toBe("SignatureDoesNotMatch");
    }
  });

  it("is refused with any damaged character in its Authorization header", async () => {
    const property = fc.property(damaged(HEADERS.authorization), (authorization) => {
      expect(verdictOf("/test.txt", { ...HEADERS, authorization })).not.toBe("accepted");
    });
    await fc.assert(property, RUNS);
  });
});

describe("a presigned URL", () => {
  const host = { host: "s3.test" };

  it("holds for any key until it expires", async () => {
    const unit = fc.constantFrom(..."a/.+ %?#&=*'~\n\0ü\u{1f600}");
    const property = fc.property(fc.string({ unit }), (key) => {
      const target = presigned(`/bucket/../${key}`);
      expect(parseTarget(target)).toMatchObject({ path: `/bucket/../${key}` });
      expect(verdictOf(target, host, NOW_MS + 60_000)).toBe("accepted");
      expect(verdictOf(target, host, NOW_MS + 60_001)).toBe("AccessDenied");
    });
    await fc.assert(property, RUNS);
  });

  it("is refused with any damaged character", async () => {
    const property = fc.property(damaged(presigned("/bucket/key")), (target) => {
      expect(verdictOf(target, host)).not.toBe("accepted");
    });
    await fc.assert(property, RUNS);
  });
});

describe("an aws-chunked body", () => {
  const key = signingKeyOf(SECRET, SCOPE, signingHashes);
  const signer = { key, timestamp: "20130524T000000Z", scope: SCOPE };
  const data = "a".repeat(66_560);
  const trailer = "x-amz-checksum-crc32c";

  function decode(options: ChunkedOptions, body: string, step = body.length): string {
    const decoder = new ChunkedDecoder(options);
    const bytes = Buffer.from(body, "latin1");
    const pieces: Uint8Array[] = [];
    for (let at = 0; at < bytes.length; at += step) {
      const pushed = decoder.push(bytes.subarray(at, at + step));
      if (!isRefusal(pushed)) pieces.push(...pushed);
    }
    const end = decoder.end();
    if (isRefusal(end)) return end.refused;
    return `${Buffer.concat(pieces).toString("latin1")}|${end.trailerValue ?? ""}`;
  }

  function example(seed: string, [first, second, last]: string[], name?: string) {
    const signing = { signer, seed, hashes: signingHashes };
    const chunks =
      `10000;chunk-signature=${first}\r\n${data.slice(1024)}\r\n` +
      `400;chunk-signature=${second}\r\n${data.slice(0, 1024)}\r\n0;chunk-signature=${last}\r\n`;
    return { options: { decodedBytes: data.length, trailer: name, signing }, chunks };
  }

  const signed = example("4f232c4386841ef735655705268965c44a0e4690baa4adea153f7db9fa80a0a9", [
    "ad80c730a21e5b8d04586a2213dd63b9a0e99e0e2307b0ade35a65485a288648",
    "0055627c9e194cb4542bae2aa5492e3c1575bbb81b612b7d234b86a503ef5497",
    "b6c6ea8a5354eaf15b3cb7646744f4275b71ea724fed81ceb9323e279d449df9",
  ]);

  it("with signed chunks is decoded, but not with a damaged byte or without its end", async () => {
    const body = `${signed.chunks}\r\n`;
    expect(decode(signed.options, body, 7)).toBe(`${data}|`);
    const tailStart = body.length - 1250;
    const wrong = fc.oneof(
      damaged(body, 100),
      damaged(body.slice(tailStart)).map((tail) => body.slice(0, tailStart) + tail),
      fc.integer({ min: 1, max: 200 }).map((cut) => body.slice(0, -cut)),
    );
    const property = fc.property(wrong, (each) => !decode(signed.options, each).includes("|"));
    await fc.assert(property, RUNS);
  });

  it("with a signed trailer is decoded, but not with another checksum", () => {
    const { options, chunks } = example(
      "106e2a8a18243abcf37539882f36619c00e2dfc72633413f02d3b74544bfeb8e",
      [
        "b474d8862b1487a5145d686f57f013e54db672cee1c953b3010fb58501ef5aa2",
        "1c1344b170168f8e65b41376b44b20fe354e373826ccbbe2c1d40a8cae51e5c7",
        "2ca2aba2005185cf7159c6277faf83795951dd77a3a99e6e65d5c9f85863f992",
      ],
      trailer,
    );
    const signature = "d81f82fc3505edab99d459891051a732e8730629a2e4a59689829ca17fe2e435";
    const body = `${chunks}${trailer}:sOO8/Q==\r\nx-amz-trailer-signature:${signature}\r\n\r\n`;
    expect(decode(options, body)).toBe(`${data}|sOO8/Q==`);
    expect(decode(options, body.replace("sOO8", "tOO8"))).toBe("SignatureDoesNotMatch");
  });

  it("is decoded alike however the network splits it", async () => {
    const chunk = fc.string({ unit: "binary-ascii", minLength: 1, maxLength: 40 });
    const property = fc.property(fc.array(chunk), fc.integer({ min: 1, max: 50 }), (all, step) => {
      const framed = all.map((each) => `${each.length.toString(16)}\r\n${each}\r\n`).join("");
      const options = { decodedBytes: all.join("").length, trailer, signing: undefined };
      expect(decode(options, `${framed}0\r\n${trailer}:x\r\n\r\n`, step)).toBe(`${all.join("")}|x`);
    });
    await fc.assert(property, RUNS);
  });

  it("yields exactly its stated size or is refused, whatever pieces it is made of", async () => {
    const unit = fc.constantFrom("1\r\na\r\n", "2\r\nab\r\n", "0\r\n\r\n", "1\r\n", "\r\n", "a");
    const bodies = fc.string({ unit, maxLength: 5 });
    const property = fc.property(bodies, fc.nat(2), (body, decodedBytes) => {
      const got = decode({ decodedBytes, trailer: undefined, signing: undefined }, body, 3);
      if (!got.includes("|")) return;
      expect(got).toHaveLength(decodedBytes + 1);
      expect(body).toMatch(/0(\r\n){2,}$/);
    });
    await fc.assert(property, { ...RUNS, numRuns: 3000 });
  });

  it.each([
    ["4\r\nabcd\r\n0\r\n\r\n", "IncompleteBody"],
    ["2\r\nab\r\n0\r\n\r\n", "IncompleteBody"],
    ["3\r\nabcd\r\n0\r\n\r\n", "IncompleteBody"],
    ["-3\r\nabc\r\n", "InvalidRequest"],
    ["0".repeat(200), "InvalidRequest"],
    ["3\r\nabc\r\n0\r\n\r\n", "MalformedTrailerError"],
    ["3\r\nabc\r\n0\r\nother:x\r\n\r\n", "MalformedTrailerError"],
    [`3\r\nabc\r\n0\r\n${trailer}:${"x".repeat(1024)}\r\n\r\n`, "MalformedTrailerError"],
  ])("is refused in case %#", (body, want) => {
    expect(decode({ decodedBytes: 3, trailer, signing: undefined }, body)).toBe(want);
  });
});
