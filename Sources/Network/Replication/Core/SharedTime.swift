/// Rounds the deadline of a timer that each log has for itself up to a multiple of the timer's interval.
///
/// One event, such as a commit of another process, starts that timer in many logs, and each log notices the event at another
/// moment. With the rounding, the process wakes once for all of them, however many logs it replicates.
func sharedTime(notBefore time: UInt64, every interval: UInt64) -> UInt64 {
  interval == 0 ? time : (time + interval - 1) / interval * interval
}
