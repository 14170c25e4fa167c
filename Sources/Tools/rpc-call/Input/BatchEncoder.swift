import ByteCoding
import JSON
import SchemaJSON

/// Converts the items of a batch to calls, for a check and for the real run alike, and warns of what it ignores.
struct BatchEncoder {
  private let coding: MethodCoding
  private let isCheck: Bool
  private var remarks = Remarks()
  /// The requests of a batch mostly have the same members.
  private var lastNames: [MemberName] = []

  /// - Parameter isCheck: whether no server will be asked. A real run leaves to the server what that refuses, and goes on.
  init(_ coding: MethodCoding, isCheck: Bool = false) {
    self.coding = coding
    self.isCheck = isCheck
  }

  /// An invalid item becomes a call with a problem.
  mutating func request(_ item: RequestReader.Item) -> CallRequest {
    var name: String?
    do throws(FormError) {
      let members = RequestMembers(try item.content.get(), fields: coding.requestFields) { keys, fields in
        if !lastNames.elementsEqual(keys, by: { $0.text.isExactly($1) }) {
          lastNames = MemberName.match(keys, to: fields)
        }
        return lastNames
      }
      remarks.say(item.remarks + members.remarks, line: item.line)
      name = members.json["name"]?.string
      if isCheck, let cause = coding.certainRefusal(of: members.json) { throw FormError(cause) }
      return CallRequest(name: name, body: try coding.body(members.json, isStrict: false), line: UInt64(item.line))
    } catch {
      return CallRequest(
        name: name, body: [], line: UInt64(item.line), problem: InputProblem(line: item.line, cause: "\(error)"))
    }
  }
}
