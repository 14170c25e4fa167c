/// The root folder of the checkout.
public let checkout = #filePath.split(separator: "/").dropLast(4).reduce("") { $0 + "/" + $1 }
