using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Simulation.Time;

namespace ShardedKv.Simulation.Checks;

/// <summary>An answer to a scan shows each shard as one revision left it: every key that it had then, once, in order, and none besides. It may leave out keys whose time
/// has passed. That very revision is in the answer's token, behind which a watch goes on.</summary>
internal sealed class ScanCheck(ReferenceStore reference, Configuration configuration, VirtualTime time)
{
    /// <returns>Of each key that the answer speaks of, what a <see cref="Get"/> at that moment would have been told; nothing where values were not asked for.</returns>
    public IEnumerable<(Key Key, KvReply Reply)> Returned(Scan scan, IEnumerable<Key> keys, Scanned shown)
    {
        Key[] covered = [.. keys.Where(scan.Range.Contains).Where(key => scan.After is not { } after || IsBehind(key, after)).Order()];
        if (scan.Descending)
        {
            Array.Reverse(covered);
        }

        if (shown.Next is { } next)
        {
            covered = [.. covered.TakeWhile(key => !IsBehind(key, next))];
        }

        // How many there are does not say which are hidden.
        if (scan.Content == ScanContent.Count && covered.Any(key => MayBeHidden(key, shown)))
        {
            return [];
        }

        var rows = shown.Rows.Select(row => row.Key).ToHashSet();
        var expected = covered.Where(key => At(key, shown) is not null && (rows.Contains(key) || !MayBeHidden(key, shown))).ToArray();
        if (scan.Content == ScanContent.Count ? shown.Count != expected.Length : !expected.SequenceEqual(shown.Rows.Select(row => row.Key)))
        {
            throw new PropertyViolation(
                Property.Scan, $"{scan} shows {shown.Count} keys, {string.Join(", ", shown.Rows.Select(row => row.Key))}, where {shown.Seen} had {string.Join(", ", expected)}");
        }

        return scan.Content == ScanContent.Values ? covered.Select(key => (key, Reply(key, shown))).ToArray() : [];

        bool IsBehind(Key key, Key place) => scan.Descending ? key < place : key > place;
    }

    private ShardId ShardOf(Key key) => configuration.Find(key.RoutingKey)!.Shard;

    private long RevisionOf(Key key, Scanned shown) => shown.Seen.Of(ShardOf(key)).Value;

    private string? At(Key key, Scanned shown) => reference.Value(key, RevisionOf(key, shown));

    private bool MayBeHidden(Key key, Scanned shown) => reference.MayBeOver(key, RevisionOf(key, shown), time.Now);

    private KvReply Reply(Key key, Scanned shown)
    {
        var revision = shown.Seen.Of(ShardOf(key));
        var mark = revision.Value == 0 ? default(ShardMark?) : new ShardMark(ShardOf(key), revision);
        if (At(key, shown) is not { } value || shown.Rows.All(row => row.Key != key))
        {
            return new NotFound { Mark = mark };
        }

        var row = shown.Rows.First(row => row.Key == key);
        return ReferenceStore.Text(row.Value) == value
            ? new Found(row.Value, row.Revision) { Mark = mark }
            : throw new PropertyViolation(Property.Scan, $"{key} is shown as {ReferenceStore.Text(row.Value)} at {revision}, where {value} was committed");
    }
}
