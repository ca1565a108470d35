// The Rawstor wire protocol: its codecs and session state machines, without I/O.
export { startClientSession, stepClient } from "./client-session.ts";
export type {
  CallFailure,
  CallToken,
  ClientEffect,
  ClientInput,
  ClientState,
} from "./client-session.ts";
export {
  decodeListPage,
  decodeLocationInfo,
  decodeSpec,
  encodeListPage,
  encodeLocationInfo,
  encodeSpec,
} from "./listing.ts";
export type { ListPage, LocationInfo } from "./listing.ts";
export {
  carriesPayload,
  commandNames,
  commandNumbers,
  errno,
  ID_ZERO,
  parseObjectId,
  PAYLOAD_BYTES_MAX,
  RESPONSE_BYTES,
} from "./protocol.ts";
export type {
  ByteRange,
  CommandName,
  Decoded,
  ObjectId,
  OstCall,
  OstRequest,
  OstResponse,
  RejectReason,
} from "./protocol.ts";
export { encodeRequest, RequestDecoder } from "./request.ts";
export type { EncodedRequest } from "./request.ts";
export { encodeResponse, ResponseDecoder, writeResponseHead } from "./response.ts";
export { encodeHandshakeRefusal } from "./unreleased.ts";
export { startServerSession, stepServer } from "./server-session.ts";
export type {
  ObjectHandle,
  ServerEffect,
  ServerInput,
  ServerLimits,
  ServerState,
  StoreOperation,
  StoreOutcome,
  Ticket,
} from "./server-session.ts";
export {
  decodeBody,
  decodeRegions,
  encodeBody,
  encodeRegions,
  parseCheckpoint,
  parseHello,
  parseInstall,
  parseObjectBody,
  VOLUME_PROTOCOL_VERSION,
} from "./volumes/bodies.ts";
export type {
  HelloAnswer,
  HelloBody,
  ObjectBody,
  RefusalBody,
  VolumesAnswer,
} from "./volumes/bodies.ts";
export {
  encodeVolumeRequest,
  VOLUME_MAGIC,
  volumeCommands,
  VolumeRequestDecoder,
  volumeRequestFormat,
  VolumeResponseDecoder,
  volumeResponseFormat,
} from "./volumes/frames.ts";
export type { VolumeCommand, VolumeRequest, VolumeResponse } from "./volumes/frames.ts";
export { parseLayerName, parseNewLayer } from "./volumes/layer-bodies.ts";
export { keepersOf, membersBetween, planLayer } from "./volumes/layer-chain.ts";
export type { ChainLayer, LayerPlan } from "./volumes/layer-chain.ts";
export { GRAIN_BYTES, LAYER_NAME_PATTERN, LAYERS_MAX } from "./volumes/layer-port.ts";
export type { DataRegions } from "./volumes/data-regions.ts";
export type {
  LayerIdentity,
  LayerInfo,
  LayerState,
  NewLayer,
  TargetLayer,
  TargetLayers,
} from "./volumes/layer-port.ts";
export { standsFor, UNKNOWN_CHECKSUM, unverified } from "./volumes/damaged-checksums.ts";
export {
  CHECKPOINT_ID_BYTES_MAX,
  CHECKSUM_BLOCK_BYTES,
  CHECKSUMS_RANGE_BYTES_MAX,
  FEATURE_CHECKPOINTS,
  FEATURE_DATA_REGIONS,
  FEATURE_KNOWN_BAD,
  FEATURE_LAYERS,
  REGION_BYTES,
  RELEASED,
  WITH_LAYERS,
} from "./volumes/port.ts";
export type {
  BlockRequest,
  FillToken,
  Incarnation,
  TargetHello,
  TargetObject,
  TargetSpace,
  VolumeId,
  VolumeMapDocument,
  VolumeRecord,
  VolumeTarget,
} from "./volumes/port.ts";
