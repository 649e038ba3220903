using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Batches;

/// <summary>Tells when a key of one shard was last deleted, at the latest. A key that is absent in two reads has been
/// absent between them unless it was deleted, so a <see cref="GetMany"/> needs no locks for it, however busy its shard
/// is. The applying thread adds deletions before the store shows them, and any thread reads them.</summary>
/// <remarks>Many keys share a slot, and nothing is stored. Both only make an answer later than the truth, which costs
/// another read.</remarks>
internal sealed class RecentDeletions
{
    private const int Slots = 64;

    private readonly long[] _newest = new long[Slots];

    /// <param name="revision">The shard's present revision.</param>
    public RecentDeletions(Revision revision) => AddUnknown(revision);

    public Revision NewestOf(ReadOnlySpan<byte> key) => new(Volatile.Read(ref _newest[SlotOf(key)]));

    public void Add(ReadOnlySpan<byte> key, Revision at) => Raise(SlotOf(key), at);

    /// <summary>Any key may have been deleted up to this revision.</summary>
    public void AddUnknown(Revision upTo)
    {
        for (var slot = 0; slot < Slots; slot++)
        {
            Raise(slot, upTo);
        }
    }

    private static int SlotOf(ReadOnlySpan<byte> key) => (int)(RoutingKey.Of(key, KeyHashing.WholeKey).Value % Slots);

    // A trial run uses revisions that are issued again, so they do not always increase.
    private void Raise(int slot, Revision at) => Volatile.Write(ref _newest[slot], Math.Max(_newest[slot], at.Value));
}
