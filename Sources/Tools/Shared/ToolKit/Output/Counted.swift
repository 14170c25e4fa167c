/// A number with its noun, for people: "1 block", "2 blocks".
///
/// - Parameter plural: needed unless it is the singular with an s. Both may go on, as in "log is" and "logs are".
package func counted(_ count: some BinaryInteger, _ singular: String, _ plural: String? = nil) -> String {
  "\(count) \(count == 1 ? singular : plural ?? singular + "s")"
}
