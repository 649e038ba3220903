using ShardedKv.Storage.Logs.Index;

namespace ShardedKv.Storage.Logs.Writing;

/// <summary>Which writes may be appended next: sequence numbers of a persistence id rise, and none is stored without those before it.</summary>
/// <param name="path">The log's, for texts.</param>
internal sealed class AppendOrder(StreamIndex index, string path)
{
    /// <summary>Everything is checked before anything is taken: the caller's writes belong together as far as order goes.</summary>
    /// <returns>Null: they may be appended.</returns>
    public LogException? Fault(AppendItem item)
    {
        var last = new Dictionary<LogStream, long>();
        foreach (var write in item.Writes)
        {
            var stream = index.StreamOf(write.PersistenceId);
            var highest = last.GetValueOrDefault(stream, stream.PendingHighest);
            if (stream.IsRefused)
            {
                return Gap(write);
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

    /// <summary>Why a stream that is refused takes no write.</summary>
    public LogException Gap(LogWrite write) => new(
        LogFailure.OutOfOrder,
        path,
        $"an earlier write of '{write.PersistenceId}' failed, and this one would leave a gap",
        "Restart the persistent actor, so that it recovers its highest sequence number");

    /// <summary>The item was not stored, so what waits behind it is not either.</summary>
    public void Refuse(AppendItem item)
    {
        foreach (var write in item.Writes)
        {
            index.StreamOf(write.PersistenceId).IsRefused = true;
        }
    }
}
