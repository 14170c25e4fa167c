import Autobase
import ByteCoding
import JSON
import RegistryNode
import TestSupport

extension ExampleTypes {
  /// The types of chain.md and members.md.
  static let members: [String: Encoder] = [
    "offer": { value in
      var offer = Offer()
      offer.links = try (value["links"]?.array ?? []).map { try $0.bytes() }
      (offer.state, offer.isWhole) = (try value.bytes("state"), value["whole"] == true)
      return try coded(offer)
    },
    "contact": { value in
      var contact = Contact()
      contact.addresses = (value["addresses"]?.array ?? []).compactMap(\.string)
      (contact.tools, contact.privacy) = (
        try value.key("tools"), Privacy(changeCount: value["private"] == true ? 1 : 0)
      )
      return try coded(contact)
    },
  ]
}
