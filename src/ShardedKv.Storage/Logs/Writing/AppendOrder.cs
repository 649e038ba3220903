using ShardedKv.Storage.Logs.Index;

namespace ShardedKv.Storage.Logs.Writing;

/// <summary>
/// Enforces the order of each persistence id's writes: sequence numbers must increase, and no write is stored after an
/// earlier one has failed.
/// </summary>
/// <param name="path">The log's directory, for error messages.</param>
internal sealed class AppendOrder(StreamIndex index, string path)
{
    /// <summary>
    /// Checks all writes of a call before any is added to a batch, so that one write out of order fails the whole call.
    /// </summary>
    /// <returns>The reason for refusing the call, or null if its writes may be appended.</returns>
    public LogException? Validate(AppendItem item)
    {
        var last = new Dictionary<LogStream, long>();
        foreach (var write in item.Writes)
        {
            var stream = index.StreamOf(write.PersistenceId);
            var highest = last.GetValueOrDefault(stream, stream.PendingHighest);
            if (stream.IsRefused)
            {
                return GapError(write);
            }

            foreach (var logEvent in write.Events)
            {
                if (logEvent.SequenceNumber <= highest)
                {
                    return new LogException(
                        LogFailure.OutOfOrder,
                        path,
                        $"'{write.PersistenceId}' is already at sequence number {highest}, "
                        + $"so {logEvent.SequenceNumber} is out of order",
                        "Two actors may be writing under one persistence id");
                }

                highest = logEvent.SequenceNumber;
            }

            last[stream] = highest;
        }

        return null;
    }

    /// <summary>Creates the error for a write that follows a failed write of the same persistence id.</summary>
    public LogException GapError(LogWrite write) => new(
        LogFailure.OutOfOrder,
        path,
        $"an earlier write of '{write.PersistenceId}' failed, and this one would leave a gap",
        "Restart the persistent actor, so that it recovers its highest sequence number");

    /// <summary>
    /// Call when the item was not stored. It makes later writes of the same persistence ids fail too.
    /// </summary>
    public void Refuse(AppendItem item)
    {
        foreach (var write in item.Writes)
        {
            index.StreamOf(write.PersistenceId).IsRefused = true;
        }
    }
}
