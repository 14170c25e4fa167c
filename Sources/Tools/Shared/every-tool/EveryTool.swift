// Empty: this target is there for its dependencies, so that one `swift build` makes all tools.
