// What the ways to start a platform have in common.

/** A platform has not started. The message has the reason, such as a file and line with a fault. */
export class StartError extends Error {
  /** Always "StartError". */
  override readonly name = "StartError";

  /** @internal */
  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
  }
}

/** How to run the platform in a container. */
export interface ContainerOptions {
  /**
   * The image `embedded`, of the same version as this package. Default: the variable `OAAS_IMAGE`,
   * or else "oaas-operator.local/embedded:dev".
   */
  readonly image?: string | undefined;
  /**
   * The folder that the container can read. It must contain the project and all that the classes
   * import, such as the `node_modules` of a workspace. Default: the project's folder.
   */
  readonly mount?: string | URL | undefined;
}

/** The project to serve, and the receiver of the platform's output. */
export interface Launch {
  /** The real, absolute path of the project. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
  readonly print: (line: string) => void;
}

/** A platform that serves all classes of its project. */
export interface Launched {
  readonly url: string;
  /** Ends the platform and removes its data. Call it once. */
  stop(): Promise<void>;
}
