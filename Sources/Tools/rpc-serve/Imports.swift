// Nearly every file of the server uses the host of the node.
@_exported import NodeServer
@_exported import NodeToolKit
