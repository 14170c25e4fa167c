/// # HTTP messages
///
/// The requests and responses of HTTP/1.1 (RFC 9110) as values, without sockets. ``RequestTarget`` splits the target of
/// a request, ``EntityTag`` decides about conditional requests.
