import Autobase
import ByteCoding
import Hypercore
import RegistryNode

extension FuzzTarget {
  /// What nodes tell each other and their readers about themselves.
  static let members = FuzzTarget(
    "members", "offers with their links and excerpts, contacts of cards, questions of readers, invitations",
    shapes: [
      Shape(Offer.self) { offer in
        var trail = Trail(founder: offer.checkedLinks.first?.writer ?? Fixed32(), offer.checkedLinks)
        trail.follow(offer.checkedLinks)
        guard let head = try? Excerpt(decoding: offer.state) else { return }
        _ = SignedState(head)
        try require(try Excerpt(decoding: head.encoded()).blocks == head.blocks, "an excerpt is not read as written")
      },
      Shape(Contact.self), Shape(ProvenReadRequest.self),
      Shape(Invitation.self) { try require(try Invitation(token: $0.token) == $0, "a token names another invitation") },
    ],
    vectors: [], maximumByteCount: 8_192)
}
