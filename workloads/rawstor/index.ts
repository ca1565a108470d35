// The public exports: a client of one Rawstor target, volumes as block devices, and immutable
// volumes.
export type { BlockDevice, DeviceHealth, RemoteDevice } from "./block-device.ts";
export { NO_DATA, submitTo } from "./block-request.ts";
export { OstClient } from "./client.ts";
export type { OstClientOptions } from "./client.ts";
export type { ConnectionTimeouts, TargetAddress } from "./connection.ts";
export { EncryptedDevice } from "./encryption/encrypted-device.ts";
export { Unlocker } from "./encryption/unlock.ts";
export type { VolumeKeys } from "./encryption/unlock.ts";
export { RawstorError } from "./errors.ts";
export type { RawstorErrorCode } from "./errors.ts";
export type { Appender } from "./immutable/appender.ts";
export type { StoredChunk } from "./immutable/chunk-codec.ts";
export { ImmutableClient } from "./immutable/immutable-client.ts";
export type { ImmutableClientOptions } from "./immutable/immutable-client.ts";
export { KeyRing } from "./immutable/key-ring.ts";
export type { StorePassphrases } from "./immutable/passphrase-forms.ts";
export type { RemoteObject } from "./object.ts";
export { payloads } from "./payloads.ts";
export { connectVolumeTarget, listVolumes } from "./volume-target.ts";
export type { VolumeTargetOptions } from "./volume-target.ts";
export type { RetryPolicy } from "./retry.ts";
export { openTargetDevice } from "./target-device.ts";
export type { ExportRecord } from "./volume/export-record.ts";
export { openVolume } from "./volume/open-volume.ts";
export type { OpenedVolume, OpenVolumeOptions } from "./volume/open-volume.ts";
export { NodeAttachments } from "./volume/node-attachments.ts";
export type { NodeAttachmentsOptions } from "./volume/node-attachments.ts";
