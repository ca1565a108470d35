// Jest's environment for Node, with an ordinary global object. In Jest's own, each use of a global
// such as `Math` or `Object` calls an interceptor in C++ and then a proxy, and V8 cannot optimize
// that. Every test file still has its own globals and modules.
import vm from "node:vm";

import { TestEnvironment } from "jest-environment-node";

export default class Environment extends TestEnvironment {
  constructor(config, context) {
    // Jest has no option for the kind of context, and creates it in this constructor.
    const { createContext } = vm;
    vm.createContext = () => createContext(vm.constants.DONT_CONTEXTIFY);
    try {
      super(config, context);
    } finally {
      vm.createContext = createContext;
    }
  }
}
