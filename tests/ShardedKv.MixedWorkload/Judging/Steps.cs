using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;
using ShardedKv.MixedWorkload.Model;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>
/// Turns exchanges into steps. All attempts of a write under one id become one step. A request that is not atomic
/// becomes one step for each part that is.
/// </summary>
internal sealed class Steps
{
    private readonly WorkloadOptions _options;
    private readonly ChangeLog _log;
    private int _ranges;

    /// <exception cref="ViolationException">A reply is wrong whatever state the store was in.</exception>
    public Steps(WorkloadOptions options, ChangeLog log, IReadOnlyList<Exchange> history)
    {
        (_options, _log) = (options, log);
        var writes = history.Index()
            .Where(pair => pair.Item.Request is KvWrite)
            .GroupBy(pair => IdentityOf((KvWrite)pair.Item.Request, pair.Index), pair => pair.Item);
        foreach (var attempts in writes)
        {
            AddWrite([.. attempts.OrderBy(attempt => attempt.Answered)]);
        }

        foreach (var read in history.Where(exchange => exchange.Request is Get or GetMany or Scan))
        {
            AddRead(read);
        }
    }

    /// <summary>Writes and linearizable reads: one order must explain them all.</summary>
    public List<Step> Ordered { get; } = [];

    /// <summary>Gets that any replica may answer, and counts, which are sums over several moments.</summary>
    public List<Step> Unordered { get; } = [];

    /// <summary>The keys that a scan must account for, in its order.</summary>
    public static IEnumerable<Key> KeysOf(Scan scan, IEnumerable<Key> all) =>
        (scan.Descending ? all.OrderDescending() : all.Order())
        .Where(key => scan.Range.Contains(key) && (scan.After is not { } after || IsBehind(scan, key, after)));

    private static bool IsBehind(Scan scan, Key key, Key other) => scan.Descending ? key < other : key > other;

    private static (RequestId?, int) IdentityOf(KvWrite write, int place) => (write.Id, write.Id is null ? place : 0);

    private void AddWrite(Exchange[] attempts)
    {
        if (attempts[0].Request is not PutMany many)
        {
            AddAttempts(attempts[0].Request, [.. attempts.Select(attempt => (attempt, attempt.Reply))]);
            return;
        }

        foreach (var (place, put) in many.Puts.Index())
        {
            AddAttempts(put, [.. attempts.Select(attempt => (attempt, PartOf(attempt, place, many.Puts.Length)))]);
        }
    }

    private static KvReply PartOf(Exchange exchange, int place, int count)
    {
        if (exchange.Reply is not ManyAnswered many)
        {
            return exchange.Reply;
        }

        ViolationException.Unless(many.Replies.Length == count, "The reply has the wrong number of parts.", exchange);
        return many.Replies[place];
    }

    private void AddAttempts(KvRequest request, List<(Exchange Exchange, KvReply Reply)> attempts)
    {
        attempts.RemoveAll(attempt => Outcomes.DidNothing(attempt.Reply));
        if (attempts.Count == 0)
        {
            return;
        }

        var sent = attempts.Min(attempt => attempt.Exchange.Sent);
        var answers = attempts.FindAll(attempt => attempt.Reply is not OutcomeUnknown);
        if (answers is not [var first, ..])
        {
            Add(new Step(attempts[0].Exchange, request, sent, null));
            return;
        }

        // A transaction has taken effect by its first answer, even if only a later one has the replies.
        var fullest = answers.MinBy(answer => answer.Exchange.Request is Transaction { OutcomeOnly: true });
        foreach (var again in answers)
        {
            ViolationException.Unless(
                ReplyMatch.Fits(again.Exchange.Request, fullest.Reply, again.Reply),
                "A write that was sent again under its id got another answer.",
                fullest.Exchange,
                again.Exchange);
        }

        Add(new Step(first.Exchange, request is Transaction ? fullest.Exchange.Request : request, sent, fullest.Reply));
    }

    /// <summary>A range delete deletes each key of its range at a moment of its own.</summary>
    private void Add(Step write)
    {
        if (write.Request is not DeleteRange range || Outcomes.IsLockLost(write.Reply))
        {
            Ordered.Add(write);
            return;
        }

        var keys = _log.Keys.Where(range.Range.Contains).ToList();
        var count = write.Reply switch
        {
            null => null,
            RangeDeleted all => new RangeCount(_ranges++, all.Count, IsComplete: true),
            RangePartlyDeleted { Count: > 0, Why.Reason: RejectReason.LockLost } some when range.Holding is not null =>
                new RangeCount(_ranges++, some.Count, IsComplete: false),
            _ => throw new ViolationException("A range delete got a reply of the wrong kind.", write.Source),
        };
        Ordered.AddRange(keys.Select(key =>
            write with { Request = new Delete(key) { Holding = range.Holding }, PartOf = count }));
    }

    private void AddRead(Exchange read)
    {
        switch (read.Request)
        {
            case GetMany { Tier.AnyReplica: false } when read.IsDefinite:
            case Get { Tier.AnyReplica: false } when read.IsDefinite:
                Ordered.Add(new Step(read, read.Request, read.Sent, read.Reply));
                break;
            case Get get:
                AddGet(read, get.Key, get.Tier, read.Reply);
                break;
            case GetMany many:
                foreach (var (place, key) in many.Keys.Index())
                {
                    AddGet(read, key, many.Tier, PartOf(read, place, many.Keys.Length));
                }

                break;
            case Scan { Content: ScanContent.Count } when read.IsDefinite:
                Unordered.Add(new Step(read, read.Request, read.Sent, read.Reply));
                break;
            case Scan scan when read.IsDefinite:
                AddListing(read, scan);
                break;
            default:
                break;
        }
    }

    private void AddGet(Exchange read, Key key, ReadTier tier, KvReply reply)
    {
        if (Outcomes.IsDefinite(reply))
        {
            (tier.AnyReplica ? Unordered : Ordered).Add(new Step(read, new Get(key) { Tier = tier }, read.Sent, reply));
        }
    }

    /// <summary>A listing shows every shard at a moment of its own, up to the key where it ends.</summary>
    private void AddListing(Exchange read, Scan scan)
    {
        var listed = read.Reply as Scanned ?? throw new ViolationException("A scan was not answered with rows.", read);
        var covered = KeysOf(scan, _log.Keys).Where(key => listed.Next is not { } last || !IsBehind(scan, key, last));
        var rows = listed.Rows.Select(row => row.Key).ToList();
        ViolationException.Unless(
            rows.SequenceEqual(covered.Where(rows.Contains)) && rows.Count <= scan.Limit && listed.Count == rows.Count,
            "A listing has rows that are out of its range, order or limit.",
            read);
        foreach (var shard in covered.GroupBy(_options.ShardOf))
        {
            if (scan.Tier.AnyReplica)
            {
                shard.ToList().ForEach(key => AddGet(read, key, scan.Tier, Shown(key)));
            }
            else
            {
                var shown = new ManyAnswered([.. shard.Select(Shown)]);
                Ordered.Add(new Step(read, new GetMany([.. shard]), read.Sent, shown));
            }
        }

        KvReply Shown(Key key)
        {
            if (rows.IndexOf(key) is not (>= 0 and var place))
            {
                return new NotFound();
            }

            // Without values, the revision alone says which version is shown.
            var row = listed.Rows[place];
            var written = _log.Of(key).FirstOrDefault(change => change.Revision == row.Revision.Value)?.Value;
            var value = scan.Content == ScanContent.Values ? row.Value : Values.Bytes(written ?? "");
            return new Found(value, row.Revision);
        }
    }
}
