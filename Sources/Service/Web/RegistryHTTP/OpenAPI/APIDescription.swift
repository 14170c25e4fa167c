import Basics
import ByteCoding
import HTTP
package import JSON
package import Registry
import RegistryNode

/// The OpenAPI 3.1 description of a database's records, calls, errors and tokens (docs/reference/openapi.md).
///
/// The description asks the code that serves the routes. Each path goes through the parser of ``Resource``, which also names
/// its methods and parameters. ``MethodCall`` names the calls and their permissions, and `FailureCode` the failures. The files
/// of this folder add the words and the forms of the bodies.
package struct APIDescription: Sendable {
  let definition: Definition
  /// The methods that commands answer.
  var commands: [String] = []
  /// The path of the ``PublicAddress``; empty for the root.
  var publicPath = ""
  /// Whether reading needs no token.
  var isOpen = false

  /// Describes a node that has no commands and no public path, and that wants a token for each request.
  package init(_ definition: Definition) { self.definition = definition }

  /// Describes a running node to the sender of a request.
  init(_ definition: Definition, commands: [String], _ access: Access, for request: HTTPRequest) {
    (self.definition, self.commands) = (definition, commands)
    (publicPath, isOpen) = (access.address?.path ?? "", access.isOpen)
  }

  /// Answers `GET /openapi.json`. The document grows with the schema, so another thread than the node's makes it.
  var step: Step {
    let failure = Refusal(.serverError, "ERROR", "the node cannot describe one of its routes")
    return .work({ try? .json(json()) }, otherwise: .answer(failure.response))
  }

  package func json() throws -> JSON {
    let components = Components(definition)
    var (paths, ids) = (JSONObject(), UniqueNames())
    for template in templates() {
      guard let path = Path(template), let resource = try Resource(own: path) ?? Resource(path, in: definition) else {
        continue
      }
      var item = JSONObject()
      // HTTP itself says what these two methods do.
      for method in resource.methods where method != "HEAD" && method != "OPTIONS" {
        guard var operation = try operation(method, of: resource, components) else { continue }
        // `/write` is also a call, and has the plainer name.
        if path.first == "calls" { (operation.name, operation.tag) = ("call " + operation.name, "calls") }
        let query = components.queryParameters(of: resource, method: method, writes: operation.need != .read)
        item[method.lowercased()] = operation.json(
          id: ids.take(UniqueNames.camelCase(operation.name, isType: false)), query: query, isOpen: isOpen)
      }
      paths[template] = .object(item)
    }
    let info: JSON = [
      "title": .string(definition.name), "version": .string("\(definition.version)"),
      "description": .string(
        "The HTTP API of the database '\(definition.name)'. The API's version "
          + "number is the version of the database's schema."),
    ]
    // A relative address holds under each name and scheme by which a client reaches the node.
    let server: JSON = ["url": .string(publicPath.isEmpty ? "/" : publicPath)]
    let failures = Failures.responses(components)
    return [
      "openapi": "3.1.0", "info": info, "servers": [server], "paths": .object(paths),
      "components": [
        "securitySchemes": Operation.securitySchemes, "responses": failures, "schemas": components.finish(),
      ],
    ]
  }

  /// The paths to describe, with their variables in braces.
  private func templates() -> [String] {
    let ofCollections = definition.collections.flatMap { collection -> [String] in
      let list = collection.isEntries ? "/entries" : "/" + segment(of: collection)
      let record = ([list] + Operation.variables(of: collection).map { "{\($0)}" }).joined(separator: "/")
      return [list, record, record + "/history"]
    }
    var seen: Set<ExactText> = []
    let calls = MethodCall.names(in: definition, commands: commands).filter { seen.insert(ExactText($0)).inserted }
    return ofCollections + (definition.isRegistry ? ["/drives/{key}"] : [])
      + ["/write", "/outcome/{writer}/{length}", "/changes", "/schema", "/openapi.json"]
      + calls.map { "/calls/" + RequestTarget.encode($0) }
  }

  /// The name of a collection, or its full name where the short one could mean something else: a path of the node, the
  /// public path, or in a registry a model of the hub.
  private func segment(of collection: RecordCollection) -> String {
    let isAmbiguous =
      definition.isRegistry || Resource.isOwn(collection.name)
      || publicPath.split(separator: "/").first == collection.name[...]
    return isAmbiguous ? collection.fullName : collection.name
  }

  /// Nil for what is about the node, and not about its database. The switch has no default, so that each new resource
  /// must be described or left out on purpose.
  private func operation(_ method: String, of resource: Resource, _ components: Components) throws -> Operation? {
    var operation: Operation
    switch resource {
    case .list(let form): operation = method == "POST" ? .create(form, components) : .list(form, components)
    case .record(let form, _): operation = .record(method, form, components)
    case .history(let form, _): operation = .history(form, components)
    case .drive: operation = .drive(components)
    case .changes: operation = .changes
    case .schema: operation = .document("get schema", "Read the definition of the database", components)
    case .openAPI: operation = .document("get openapi", "Read this description", components)
    case .outcome: operation = .outcome(components)
    case .call(let name): return .call(name, try MethodCall(name, commands: commands) { definition }, components)
    case .page, .status, .conflicts, .repair, .peers, .health, .ready, .metrics, .graph: return nil
    }
    operation.need = Resource.need(of: method)
    return operation
  }
}
