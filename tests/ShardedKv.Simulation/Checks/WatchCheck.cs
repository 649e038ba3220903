using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Simulation.Clients;

namespace ShardedKv.Simulation.Checks;

/// <summary>Between two places of a shard a watcher is told every change of its keys, once and in order, and nothing else.</summary>
internal sealed class WatchCheck(ReferenceStore reference, Configuration configuration)
{
    /// <summary>A probe's interval and the silence that a region allows, with a second to spare.</summary>
    private static readonly TimeSpan LateMax = TimeSpan.FromSeconds(6);

    /// <summary>An answer without changes says that the watcher has all changes but those of the last seconds.</summary>
    public void ToldNothing(Watch watch, Watched news, TimeSpan now)
    {
        foreach (var shard in configuration.Shards.Select(assignment => assignment.Shard))
        {
            var missing = reference.Changes(shard, news.Next.Of(shard).Value, long.MaxValue)
                .Where(change => Shows(watch.Range, change.Key));
            foreach (var (revision, key, _) in missing.Take(1))
            {
                if (now - reference.MadeAt(shard, revision) is var age && age > LateMax)
                {
                    throw new PropertyViolation(
                        Property.Watch, $"a watch is told nothing, though {key} changed {age.TotalSeconds:F1}s ago");
                }
            }
        }
    }

    public void Told(Watch watch, Watched news)
    {
        foreach (var shard in configuration.Shards.Select(assignment => assignment.Shard))
        {
            string[] told = [.. news.Changes.Where(change => change.At.Shard == shard).Select(change => Text(change.Revision.Value, change.Key, ValueOf(change)))];
            var from = watch.From?.Of(shard) ?? news.Next.Of(shard);
            string[] expected = [.. Changes(watch.Range, shard, from, news.Next.Of(shard))];
            if (!told.SequenceEqual(expected))
            {
                throw new PropertyViolation(
                    Property.Watch, $"a watch of {watch.Range.From}..{watch.Range.To} in {shard} from {from} to {news.Next.Of(shard)} is told {string.Join(", ", told)} instead of {string.Join(", ", expected)}");
            }
        }
    }

    /// <summary>How many changes there are behind a token.</summary>
    public int Missing(KeyRange range, SessionToken from) =>
        configuration.Shards.Sum(assignment => Changes(range, assignment.Shard, from.Of(assignment.Shard), new Revision(long.MaxValue)).Count());

    private IEnumerable<string> Changes(KeyRange range, ShardId shard, Revision from, Revision to) =>
        reference.Changes(shard, from.Value, to.Value).Where(change => Shows(range, change.Key)).Select(change => Text(change.Revision, change.Key, change.Value));

    /// <summary>A shard's history has no values of reserved keys, so they are missing once they have been replaced.
    /// </summary>
    private string? ValueOf(KeyChange change) =>
        change.Kind != ChangeKind.Put ? null
        : change.Value is { } value ? ReferenceStore.Text(value)
        : ReservedKeys.Contains(change.Key.Span) && reference.RevisionBefore(change.Key, long.MaxValue) > change.Revision.Value
            ? reference.Value(change.Key, change.Revision.Value)
            : "<missing>";

    private static bool Shows(KeyRange range, Key key) =>
        range.Contains(key) && (range == JournalClient.Watchable || !ReservedKeys.Contains(key.Span));

    private static string Text(long revision, Key key, string? value) => $"{key}={value ?? "gone"}@{revision}";
}
