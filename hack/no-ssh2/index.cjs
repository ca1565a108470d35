// Replaces the package ssh2 in this repository. See docs/design/toolchain.md.
exports.Client = class Client {
  constructor() {
    throw new Error("SSH is not available in this repository: see docs/design/toolchain.md");
  }
};
