import ArgumentParser

struct VersionChanges: ParsableArguments {
  @Flag(name: .customLong("versions"), help: "Also print the changes of the versions, branches and tags of models.")
  var areShown = false
}
