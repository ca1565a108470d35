// Replaces the package ssh2 in this repository. See README.md.
exports.Client = class Client {
  constructor() {
    throw new Error("SSH is not available in this repository: see hack/no-ssh2/README.md");
  }
};
