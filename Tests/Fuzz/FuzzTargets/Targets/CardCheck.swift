extension FuzzTarget {
  /// The HTML of a card has nothing that runs or loads, and closes its elements in order.
  static func checkCard(_ html: [UInt8]) throws {
    let active = "audio base embed form iframe input link math meta object script source style svg textarea video"
    let passive = "align alt colspan data-anchor data-href data-src height open rowspan start width"
    var open: [Substring] = []
    for piece in html.split(separator: 0x3c, omittingEmptySubsequences: false).dropFirst() {
      try require(piece.count { $0 == 0x3e } == 1, "a tag of the card has no end, or two")
      // Every second part is a value.
      let parts = piece.prefix { $0 != 0x3e }.split(separator: 0x22, omittingEmptySubsequences: false)
        .map { String(decoding: $0, as: UTF8.self) }
      let name = parts[0].prefix { $0 != " " }
      try require(!active.split(separator: " ").contains(name), "the card has the element \(name)")
      try require(parts.count % 2 == 1, "a value in \(name) has no end")
      for index in stride(from: 1, to: parts.count, by: 2) {
        let key = parts[index - 1].dropFirst(index == 1 ? name.count + 1 : 1).dropLast()
        let isLink = ["http://", "https://", "mailto:", "#"].contains {
          key == "href" && parts[index].lowercased().utf8.starts(with: $0.utf8)
        }
        try require(isLink || passive.split(separator: " ").contains(key), "the card has \(key)=\(parts[index])")
      }
      if name.first == "/" {
        try require(open.popLast() == name.dropFirst(), "\(name) closes another element")
      } else if !["br", "hr", "img"].contains(name) {
        open.append(name)
      }
    }
    try require(open.isEmpty, "the card leaves \(open) open")
  }
}
