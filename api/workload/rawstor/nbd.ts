// The contract between the operator and the pod of an NBD export. The pod runs the ost image with
// the first argument `nbd`.

/** The first argument, which selects the program. */
export const NBD_COMMAND = "nbd";

/** Ports of an export: NBD, and HTTP for health and metrics. */
export const nbdPorts = { nbd: 10809, health: 9090 } as const;

/**
 * The pre-shared key. Its Secret has one entry, with the line `USER:HEX`. The names of entry and
 * user are QEMU's defaults.
 */
export const nbdKey = { entry: "keys.psk", user: "qemu", bytes: 32, folder: "/psk" } as const;
