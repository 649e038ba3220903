using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Watches;

/// <summary>
/// Answers the watch requests that reach one shard: probes, polls for changes, and renewals of its history.
/// </summary>
internal static class ShardWatch
{
    private const int RecentRowsMax = 8;

    /// <param name="newest">The shard's revision in the snapshot.</param>
    /// <param name="isKept">Whether the shard keeps its changes.</param>
    public static KvReply Probe(OwnedShard shard, Revision newest, bool isKept) =>
        isKept ? ReplyWith([], shard.Shard, newest) : new Compacted();

    /// <summary>Reads the changes after the poll's position, up to the limits of one reply.</summary>
    /// <param name="newest">The shard's revision in the snapshot.</param>
    /// <returns>A reply whose mark is the last revision that it covers. If that is the poll's own position, nothing is
    /// new. The reply is <see cref="Compacted"/> if the next change is no longer kept.</returns>
    public static KvReply Read(PollChanges watch, OwnedShard shard, Revision newest, IStoreSnapshot snapshot)
    {
        var from = watch.From;
        var told = from.Of(shard.Shard);
        var changes = ImmutableArray.CreateBuilder<KeyChange>();
        var bytes = 0;
        if (told >= newest)
        {
            return ReplyWith([], shard.Shard, told);
        }

        foreach (var (first, kept) in RowsAfter(told, newest, shard, snapshot))
        {
            if (first > told.Next())
            {
                break;
            }

            foreach (var change in kept.Skip((int)(told.Value + 1 - first.Value)))
            {
                if (changes.Count == Watch.ChangesMax || bytes >= Watch.BytesMax)
                {
                    return ReplyWith(changes, shard.Shard, told);
                }

                told = told.Next();
                var key = Key.Of(change.Key);
                var isShown = !ReservedKeys.Contains(key.Span)
                    || (watch.WantsPersistence && PersistenceKeys.IsWatchable(key.Span));
                if (change.Kind != ChangesCodec.LockGiven && isShown && watch.Range.Contains(key))
                {
                    var value = change is { Kind: ChangeKind.Put, Value: null }
                        ? ValueIfUnchanged(key, told, shard, snapshot)
                        : change.Value;
                    changes.Add(new KeyChange(change.Kind, key, value, new ShardMark(shard.Shard, told)));
                    bytes += key.Memory.Length + value.GetValueOrDefault().Length;
                }
            }
        }

        return told == from.Of(shard.Shard) ? new Compacted() : ReplyWith(changes, shard.Shard, told);
    }

    /// <summary>Starts or renews a shard's change history. The reply carries the shard's current revision.</summary>
    public static KvReply Keep(KeepChanges command, GroupState state)
    {
        if (state.Serving.FirstOrDefault(shard => shard.Range == command.Shard) is not { } shard)
        {
            return new WrongShard(state.Configuration.Number);
        }

        var until = shard.TimeAt(state.LogTime).After((long)KeepChanges.For.TotalMilliseconds);
        shard.Changes.Keep(shard.Revision, until, command.OmitsParts);
        state.ShardGenerations.Touch(shard);
        return new Watched([], SessionToken.Empty).At(shard.Shard, shard.Revision);
    }

    /// <summary>The rows of the history from the one that has the revision after <paramref name="told"/>.</summary>
    /// <remarks>A row has the key of its last revision. So the few that a watcher usually lacks are found backwards
    /// from the newest, in memory. A scan would seek in every file of the store.</remarks>
    private static IEnumerable<(Revision First, List<ShardChange> Changes)> RowsAfter(
        Revision told, Revision newest, OwnedShard shard, IStoreSnapshot snapshot)
    {
        Stack<(Revision First, List<ShardChange> Changes)> rows = [];
        while (rows.Count < RecentRowsMax && newest.Value - told.Value <= Watch.ChangesMax
            && snapshot.TryGet(StoreKeys.Changes(shard.ChangesPrefix, newest), out var row))
        {
            rows.Push(ChangesCodec.DecodeRow(row));
            newest = new Revision(rows.Peek().First.Value - 1);
            if (newest <= told)
            {
                return rows;
            }
        }

        return snapshot.Scan(StoreKeys.Changes(shard.ChangesPrefix, told.Next()), StoreKeys.EndOf(shard.ChangesPrefix))
            .Select(row => ChangesCodec.DecodeRow(row.Value));
    }

    private static Watched ReplyWith(IEnumerable<KeyChange> changes, ShardId shard, Revision upTo) =>
        new([.. changes], SessionToken.Empty) { Mark = KvReply.MarkOf(shard, upTo) };

    /// <summary>Reads a value that the history has left out from the key's current row.</summary>
    /// <returns>Null if the key has been overwritten or deleted since that revision.</returns>
    private static ReadOnlyMemory<byte>? ValueIfUnchanged(
        Key key, Revision revision, OwnedShard shard, IStoreSnapshot snapshot) =>
        snapshot.TryGet(StoreKeys.Value(shard.ValuePrefix, key.Span), out var row)
            && ValueRow.RevisionOf(row) == revision
            ? ValueRow.ValueOf(row)
            : default(ReadOnlyMemory<byte>?);
}
