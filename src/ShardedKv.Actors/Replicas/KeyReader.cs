using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Threads;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Replicas;

/// <summary>Performs a replica's reads. It answers small gets from memory at once, and moves all other reads to the
/// disk threads, so that a read from disk blocks neither Raft nor the applier.</summary>
/// <param name="replica">Receives the values that were read under a lease, to check that the lease still holds.</param>
/// <param name="applier">Holds the long-polling reads that have no answer yet.</param>
internal sealed class KeyReader(
    ReplicaSpec spec, GroupStore store, IActorRef replica, IActorRef applier, ILoggingAdapter log)
{
    /// <summary>Replies are sent once they reach this total size, before more values are read.</summary>
    private const int ReplyBytesMax = 512 * 1024;

    /// <summary>This many gets block the replica for about half a millisecond.</summary>
    private const int ReadsFromMemoryMax = 256;

    private ReadBatches<Caller> Batches => field ??= new(spec.OnDisk, Answer, TimeProvider.System);

    public void Read(ReadKeys<Caller> reads)
    {
        if (AnswerFromMemory(reads) is { } rest)
        {
            ReadOnDiskThreads(rest);
        }
    }

    /// <summary>Answers the leading gets whose values are in memory. That is faster than handing them to another
    /// thread.</summary>
    /// <returns>The remaining reads, or null if there are none.</returns>
    private ReadKeys<Caller>? AnswerFromMemory(ReadKeys<Caller> reads)
    {
        List<KvReply>? replies = null;
        foreach (var read in reads.Reads)
        {
            if (read.Request is not Get { IsPlain: true } get || replies?.Count == ReadsFromMemoryMax
                || store.ReadFromMemory(get, LogIndex.Zero, reads.Now, cluster: null) is not { } reply)
            {
                break;
            }

            (replies ??= new(Math.Min(reads.Reads.Length, ReadsFromMemoryMax))).Add(reply);
        }

        if (replies is null)
        {
            return reads;
        }

        var isAll = replies.Count == reads.Reads.Length;
        Send(isAll ? reads : reads with { Reads = reads.Reads[..replies.Count] }, replies);
        return isAll ? null : reads with { Reads = reads.Reads[replies.Count..] };
    }

    private void ReadOnDiskThreads(ReadKeys<Caller> reads)
    {
        if (!reads.Reads.Any(IsLong))
        {
            Batches.Add(reads);
            return;
        }

        // A scan takes as long as thousands of gets, so each runs as a separate task that the other reads do not wait
        // for.
        var scans = reads.Reads.RemoveAll(static read => !IsLong(read));
        foreach (var scan in scans)
        {
            spec.OnScan(() => Answer(reads with { Reads = [scan] }));
        }

        if (scans.Length < reads.Reads.Length)
        {
            Batches.Add(reads with { Reads = reads.Reads.RemoveAll(IsLong) });
        }
    }

    private static bool IsLong(KeyRead<Caller> read) => read.Request.IsLongRead;

    private void Answer(ReadKeys<Caller> reads)
    {
        var replies = Values(reads);
        for (var i = 0; i < replies.Count; i++)
        {
            replies[i] = spec.Settings.Memory.Replies.Admit(replies[i]);
        }

        if (replies.Count == reads.Reads.Length)
        {
            Send(reads, replies);
            return;
        }

        Send(reads with { Reads = reads.Reads[..replies.Count] }, replies);

        // Queue the rest behind other disk work, so that large values do not delay the applier.
        var rest = reads with { Reads = reads.Reads[replies.Count..] };
        spec.OnDisk(() => Answer(rest));
    }

    private void Send(ReadKeys<Caller> reads, List<KvReply> replies)
    {
        if (reads.Lease is not null)
        {
            replica.Tell(new LeaseValues(reads, replies));
            return;
        }

        using var stretch = RequestThreads.Begin();
        var callers = default(CallerReplies);
        List<KeyRead<Caller>>? held = null;
        for (var i = 0; i < replies.Count; i++)
        {
            var read = reads.Reads[i];
            if (HeldReads<Caller>.ShouldHold(read.Request, replies[i]))
            {
                (held ??= []).Add(read);
            }
            else
            {
                callers.Add(read.Origin, replies[i]);
            }
        }

        if (held is not null)
        {
            applier.Tell(new HoldWatches([.. held]));
        }

        callers.Send();
    }

    /// <summary>Searches for expired keys on a disk thread, and sends the result to the replica. If the store cannot be
    /// read, the result is empty, and the replica searches again later.</summary>
    public void Find(FindExpired look) => spec.OnDisk(() =>
    {
        byte[]? removal = null;
        try
        {
            removal = store.FindExpired(look.Now, look.KeysMax);
        }
        catch (Exception failed)
        {
            log.Error(failed, "Group {0}: looking for expired keys failed", spec.Group);
        }

        replica.Tell(new ExpiredKeys(removal));
    });

    /// <summary>Searches for abandoned transactions on a disk thread, and sends them to the node's region, which
    /// finishes them.</summary>
    public void Find(FindUnfinished look) => spec.OnDisk(() =>
    {
        try
        {
            foreach (var transaction in store.FindUnfinished(look.Now))
            {
                spec.Region.Tell(transaction, ActorRefs.Nobody);
            }
        }
        catch (Exception failed)
        {
            log.Error(failed, "Group {0}: looking for unfinished transactions failed", spec.Group);
        }
    });

    /// <param name="replies">One reply for each read, in the same order.</param>
    public static void Answer(ReadKeys<Caller> reads, IReadOnlyList<KvReply> replies)
    {
        var callers = default(CallerReplies);
        for (var i = 0; i < replies.Count; i++)
        {
            callers.Add(reads.Reads[i].Origin, replies[i]);
        }

        callers.Send();
    }

    private List<KvReply> Values(ReadKeys<Caller> reads)
    {
        try
        {
            return store.Read(reads, ReplyBytesMax);
        }
        catch (Exception failed)
        {
            // A long read can outlast its replica.
            var isClosed =
                failed is ObjectDisposedException or StoreException { Failure: StoreFailure.SnapshotExpired };
            log.Log(isClosed ? LogLevel.DebugLevel
                : LogLevel.ErrorLevel, failed, "Group {0}: reading the store failed", spec.Group);
            return [.. reads.Reads.Select(_ => new Unavailable($"reading the store failed: {failed.Message}"))];
        }
    }
}

/// <summary>Brings the replica values that were read under a lease. It returns them to the clients if the lease still
/// holds.</summary>
/// <param name="Replies">One reply for each read, in the same order.</param>
internal sealed record LeaseValues(ReadKeys<Caller> Reads, IReadOnlyList<KvReply> Replies);

/// <summary>Brings the replica the result of a <see cref="FindExpired"/>.</summary>
/// <param name="Removal">The command that removes the expired keys, or null if none were found.</param>
internal sealed record ExpiredKeys(byte[]? Removal) : IDeadLetterSuppression;
