/// # The HTTP server
///
/// Carries HTTP/1.1 over TCP and Unix sockets, on the event loop of `Transport`. ``HTTPServer`` accepts connections and
/// collects whole requests; an ``HTTPService`` answers them, at once or later.
///
/// ```
/// socket → NIOHTTP1 → HTTPConnection → HTTPExchange → HTTPService
/// ```
///
/// A connection answers one request at a time, and reads no further ones meanwhile. What a client cannot do:
///
/// * keep a connection without using it: requests must arrive whole within ``HTTPServerSettings/requestMilliseconds``,
///   and a connection ends after ``HTTPServerSettings/idleMilliseconds`` without one;
/// * make the server keep an answer that it does not read: it must take some of it in every
///   ``HTTPServerSettings/stallMilliseconds``;
/// * make the server keep a body that the service does not want: see ``HTTPService/bodyByteCount(for:)``;
/// * send more than the limits of one request, or, with others, more than ``HTTPServerSettings/allBodiesByteCount``.
///
/// An ``HTTPTransferService`` can give a request a thread instead, with bodies of any size: see ``HTTPTransfer``. Downloads
/// take turns on a few threads, and have none while they wait for their clients.
///
/// A connection that is owed an answer stays open for as long as the answer takes.
