namespace ShardedKv.Core.Requests;

/// <summary>The caller cancelled a <see cref="Watch"/> whose position had advanced beyond its token.</summary>
/// <remarks>
/// Changes to other keys advance a watch too, and a shard keeps only its newest changes. To continue later, handle
/// <see cref="Last"/> like any other reply.
/// </remarks>
public sealed class WatchCanceledException : TaskCanceledException
{
    internal WatchCanceledException(Watched last, CancellationToken cancellation)
        : base("The watch was cancelled.", null, cancellation) => Last = last;

    /// <summary>The watch's last reply. It usually has no changes, only a newer <see cref="Watched.Next"/>.</summary>
    public Watched Last { get; }

    /// <summary>For a store that has ended a cancelled watch: throws when its last reply is worth keeping.</summary>
    /// <exception cref="WatchCanceledException">The reply has a newer token than the watch.</exception>
    internal static void ThrowIfAdvanced(KvRequest watch, KvReply reply, CancellationToken cancellation)
    {
        if (reply is Watched last && watch is Watch { From: { } from } && !last.Next.Marks.SequenceEqual(from.Marks))
        {
            throw new WatchCanceledException(last, cancellation);
        }
    }
}
