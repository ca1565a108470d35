import { describe, expect, it } from "@jest/globals";

import { parseAccess, stageSecretOf } from "./access-parameters.ts";

describe("parseAccess", () => {
  it("takes encryption and limits", () => {
    expect(parseAccess({ encrypted: "false" })).toEqual({ isEncrypted: false });
    expect(parseAccess({ encrypted: "true", iops: "500", bytesPerSecond: "20Mi" })).toEqual({
      isEncrypted: true,
      qos: { iops: 500, bytesPerSecond: "20Mi" },
    });
  });

  it("takes the healing rate", () => {
    expect(parseAccess({ healingBytesPerSecond: "1Gi" }).healingBytesPerSecond).toBe("1Gi");
  });

  it.each([
    ["encrypted", "yes"],
    ["iops", "0"],
    ["iops", "2147483648"],
    ["bytesPerSecond", "20MB"],
    ["bytesPerSecond", "20m"],
    ["healingBytesPerSecond", "1023Ki"],
  ])("refuses %s: %s by name", (name, value) => {
    expect(() => parseAccess({ [name]: value })).toThrow(`parameters.${name}: "${value}"`);
  });
});

describe("stageSecretOf", () => {
  const secretOf = (parameters: object) => {
    const objects: Record<string, object> = {
      "/api/v1/namespaces/shop/persistentvolumeclaims/data": {
        metadata: { annotations: { "a.io/team": "red" } },
        spec: { storageClassName: "sealed" },
      },
      "/apis/storage.k8s.io/v1/storageclasses/sealed": { parameters },
    };
    const names = { namespace: "shop", claim: "data", volume: "pvc-1" };
    return stageSecretOf(({ path }) => Promise.resolve(objects[path]), names);
  };

  it("fills in the placeholders of the provisioner", async () => {
    const name = "${pvc.namespace}-${pvc.name}-${pv.name}-${pvc.annotations['a.io/team']}";
    const found = await secretOf({ "csi.storage.k8s.io/node-stage-secret-name": name });
    expect(found).toEqual({ name: "shop-data-pvc-1-red" });
  });

  it("refuses a class without a Secret", async () => {
    await expect(secretOf({})).rejects.toThrow("node-stage-secret-name");
  });
});
