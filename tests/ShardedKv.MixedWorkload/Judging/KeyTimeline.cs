using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;
using ShardedKv.MixedWorkload.Model;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>The versions of one key, with bounds on their times that hold in every possible order.</summary>
internal sealed class KeyTimeline
{
    public KeyTimeline(WorkloadOptions options, ChangeLog log, Key key, IReadOnlyList<Step> steps)
    {
        var writers = new Dictionary<long, (Step Step, KvRequest Operation)>();

        // The earliest expiry that a write can have set whose revision is not known.
        var unattributed = TimeSpan.MaxValue;
        foreach (var step in steps)
        {
            foreach (var (operation, reply) in OperationsOf(step).Where(part => part.Operation.Key == key))
            {
                var revision = reply is null ? default(Revision) : Outcomes.RevisionMade(reply);
                if (revision is { Value: > 0 and var made })
                {
                    writers[made] = (step, operation);
                }
                else if (revision is not null)
                {
                    unattributed = Min(unattributed, ExpiryOf(step, operation, TimeSpan.MaxValue));
                }
            }
        }

        List<KeyVersion> versions = [new(0, null, TimeSpan.MinValue, TimeSpan.MinValue, TimeSpan.MinValue)];
        foreach (var change in log.Of(key))
        {
            var last = versions[^1];
            var kept = last.Value is null ? TimeSpan.MaxValue : last.AbsentFrom;
            var (madeFrom, madeBy, absentFrom) = writers.TryGetValue(change.Revision, out var by)
                ? (by.Step.Sent, by.Step.End, ExpiryOf(by.Step, by.Operation, kept))
                : (last.MadeFrom, TimeSpan.MaxValue, Min(kept, unattributed));
            var version = new KeyVersion(change.Revision, change.Value, madeFrom, madeBy, absentFrom);
            versions.Add(change.Kind switch
            {
                ChangeKind.Put => version,
                ChangeKind.Expired => version with { AbsentFrom = kept },
                _ => version with { AbsentFrom = TimeSpan.MinValue },
            });
        }

        Versions = versions;

        TimeSpan ExpiryOf(Step step, KvRequest operation, TimeSpan kept) => operation switch
        {
            Put put => After(step, put.ExpiresAfter),
            CompareAndSet set => After(step, set.ExpiresAfter),
            Expire expire => After(step, expire.After),
            _ => kept,
        };

        TimeSpan After(Step step, TimeSpan? span) =>
            span is { } ttl ? options.EarliestEnd(step.Sent, ttl) : TimeSpan.MaxValue;
    }

    /// <summary>In the order of their revisions, starting with the absent key at revision 0.</summary>
    public IReadOnlyList<KeyVersion> Versions { get; }

    /// <summary>The newest revision whose write was acknowledged before this time.</summary>
    public long AcknowledgedBefore(TimeSpan time) => Versions.Last(version => version.MadeBy < time).Revision;

    /// <summary>The versions that were current at this revision of the shard or later, and existed by then.</summary>
    public IEnumerable<KeyVersion> Since(long revision, TimeSpan by)
    {
        var oldest = Versions.Last(version => version.Revision <= revision).Revision;
        return Versions.Where(version => version.Revision >= oldest).TakeWhile(version => version.MadeFrom <= by);
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static IEnumerable<(KvRequest Operation, KvReply? Reply)> OperationsOf(Step step) =>
        step is { Reply: { } reply, Request: not Transaction { OutcomeOnly: true } }
            ? Outcomes.Parts(step.Request, reply).Select(part => (part.Operation, (KvReply?)part.Reply))
            : Outcomes.Operations(step.Request).Select(operation => (operation, default(KvReply)));
}

/// <param name="Value">Null: the key is absent.</param>
/// <param name="MadeFrom">The version did not exist before this time.</param>
/// <param name="MadeBy">Its write was acknowledged at this time.</param>
/// <param name="AbsentFrom">A replica with this version may say from this time on that the key is absent.</param>
internal sealed record KeyVersion(
    long Revision, string? Value, TimeSpan MadeFrom, TimeSpan MadeBy, TimeSpan AbsentFrom);
