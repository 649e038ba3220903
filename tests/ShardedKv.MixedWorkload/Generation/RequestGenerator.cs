using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Generation;

/// <summary>Draws one client's requests, with their options and deadlines.</summary>
internal sealed class RequestGenerator
{
    /// <summary>No lock gets so far ahead of a token that was seen.</summary>
    private const long ForgedTokenLead = 1_000_000_000;

    private readonly WorkloadOptions _options;
    private readonly RoundPlan _plan;
    private readonly Observations _seen;
    private readonly int _client;
    private readonly Random _random;
    private readonly OperationGenerator _operations;
    private readonly LockHolder _holder;
    private readonly (int Weight, Func<KvRequest> Draw)[] _kinds;
    private readonly List<LockToken> _tokens = [];
    private readonly List<KvWrite> _identified = [];
    private SessionToken _session = SessionToken.Empty;
    private Watch? _watch;

    public RequestGenerator(WorkloadOptions options, RoundPlan plan, Observations seen, int client)
    {
        (_options, _plan, _seen, _client) = (options, plan, seen, client);
        _random = new Random(unchecked((plan.WeightSeed * 31) + (client * 1_000_003)));
        _operations = new OperationGenerator(options, plan, seen, _random, client);
        _holder = LockHolder.FromText($"{options.Prefix}{client}");
        (int Weight, Func<KvRequest> Draw)[] kinds =
        [
            (10, () => WithOptions(NextSingle())),
            (4, () => new Get(NextKey()) { Tier = NextTier() }),
            (8, () => WithOptions(NextTransaction())),
            (3, () => WithOptions(NextBatch())),
            (2, () => new GetMany(Some(1, 4, NextKey)) { Tier = NextTier() }),
            (2, () => WithId(new PutMany([.. Some(1, 4, NextKey).Distinct().Select(_operations.NextPut)]))),
            (2, NextScan),
            (2, () => _watch is not null && _random.Percent(80) ? _watch : new Watch(NextRange())),
            (4, NextLockRequest),
            (1, () => WithOptions(new DeleteRange(NextRange()))),
            (2, () => _identified.Count > 0 ? _random.Pick(_identified) : new Get(NextKey())),
            (options.Inspects ? 1 : 0, NextInspection),
            (options.FavoursWeakReads ? 20 : 0, NextWeakRead),
            (4, NextJournalWrite),
            (plan.PairWeight, NextPairWrite),
        ];
        var favour = new Random(plan.WeightSeed);
        _kinds = [.. kinds.Select(kind => (kind.Weight * favour.Pick([1, 3, 9]), kind.Draw))];
    }

    public KvRequest Next() => _random.Weighted(_kinds)();

    /// <summary>Each attempt of a transaction chooses anew whether it wants the replies. So a retry often asks for them
    /// while the parts of an acknowledged transaction are still being applied.</summary>
    public KvRequest AttemptOf(KvRequest request) =>
        request is Transaction transaction && _random.Percent(50) ? transaction with { OutcomeOnly = true } : request;

    public TimeSpan NextPause() => _random.UpTo(_options.ThinkMax);

    public TimeSpan DeadlineOf(KvRequest request) => request switch
    {
        // These wait until their deadline when nothing happens.
        Watch { From: not null } or AcquireLock { Waits: true } => _random.UpTo(_options.ShortDeadlineMax * 4),
        _ when _random.Percent(_plan.ShortDeadlinePercent) => _random.UpTo(_options.ShortDeadlineMax),
        _ => _options.Deadline,
    };

    /// <summary>Whether to send the same request again now. Some writes are left with an unknown outcome.</summary>
    public bool Resends(KvRequest request, KvReply reply) =>
        request is KvWrite { Id: not null } && _random.Percent(!Outcomes.IsDefinite(reply) ? 90
            : request is Transaction { OutcomeOnly: true } ? 40
            : 5);

    public void Learn(KvRequest request, KvReply reply)
    {
        _seen.Learn(request, reply);
        _session = _session.With(reply.Mark).Merge(reply switch
        {
            ManyAnswered many => many.Seen,
            TransactionDone done => done.Seen,
            Scanned scanned => scanned.Seen,
            RangeDeleted deleted => deleted.Seen,
            _ => SessionToken.Empty,
        });
        switch (request, reply)
        {
            case (_, LockHeld held) when !_tokens.Contains(held.Token):
                _tokens.Add(held.Token);
                break;
            case (Watch watch, Watched news):
                _watch = watch with { From = news.Next };
                break;
            case (Scan { Tier.AnyReplica: false, After: null } scan, Scanned { Seen.IsEmpty: false } scanned)
                when scan.View == ScanView.Keys:
                _watch = new Watch(scan.Range) { From = scanned.Seen };
                break;
            default:
                break;
        }
    }

    private Key NextKey() => _random.Pick(_plan.Keys);

    private ImmutableArray<T> Some<T>(int min, int max, Func<T> draw) =>
        [.. Enumerable.Range(0, _random.Next(min, max + 1)).Select(_ => draw())];

    private KvRequest NextSingle() => (_operations.Next(NextKey()), _random.Percent(_options.LargePercent)) switch
    {
        // The id also names the upload, which otherwise gets a random name that no seed decides.
        (Put put, true) => put with { Value = _operations.NextLargeValue(), Id = NextId() },
        (CompareAndSet set, true) => set with { Value = _operations.NextLargeValue(), Id = NextId() },
        var (operation, _) => operation,
    };

    private Transaction NextTransaction()
    {
        var keys = _options.ComparesKeysTwice ? Some(0, 3, NextKey) : [.. Some(0, 3, NextKey).Distinct()];
        var compares = keys.Select(key => new Compare(key, _operations.NextCondition(key))).ToArray();
        return new Transaction([.. compares], Some(1, 3, NextOperation), Some(0, 2, NextOperation));

        KvRequest NextOperation() =>
            _operations.Next(compares.Length > 0 && _random.Percent(40) ? _random.Pick(compares).Key : NextKey());
    }

    /// <summary>A transaction like those of a journal, which only compare and put keys of one shard.</summary>
    private Transaction NextJournalWrite()
    {
        var shard = _options.ShardOf(NextKey());
        Key[] keys = [.. _plan.Keys.Where(key => _options.ShardOf(key) == shard)];
        var compared = Some(0, 3, () => _random.Pick(keys)).Distinct();
        return new Transaction(
            [.. compared.Select(key => new Compare(key, _operations.NextCondition(key)))],
            Some<KvRequest>(1, 4, () => _operations.NextPut(_random.Pick(keys)) with { ExpiresAfter = null }),
            []);
    }

    /// <summary>Deletes one of two keys only while both exist. If two such transactions delete both, that is write skew.
    /// Random transactions hardly ever meet in that way.</summary>
    private Transaction NextPairWrite()
    {
        Key[] pair = [_plan.Keys[0], _plan.Keys[^1]];
        return _random.Percent(30)
            ? new([], [.. pair.Select(key => _operations.NextPut(key) with { ExpiresAfter = null })], [])
            : new([.. pair.Select(key => new Compare(key, new IfPresent()))], [new Delete(_random.Pick(pair))], []);
    }

    private Batch NextBatch()
    {
        var shard = _options.ShardOf(NextKey());
        var keys = _random.Percent(5) ? _plan.Keys : [.. _plan.Keys.Where(key => _options.ShardOf(key) == shard)];
        return new Batch(Some(1, 4, () => _operations.Next(_random.Pick(keys))));
    }

    private Scan NextScan() => new(NextRange())
    {
        Tier = NextTier(),
        Content = _random.Pick([ScanContent.Values, ScanContent.Values, ScanContent.Keys, ScanContent.Count]),
        Descending = _random.Percent(30),
        Limit = _random.Pick([1, 2, 1000, 1000]),
        After = _random.Percent(20) ? NextKey() : null,
    };

    private Scan NextInspection() => _random.Percent(50)
        ? new Scan(KeyRange.Prefix(_options.Prefix) with { From = _plan.Lock }) { View = ScanView.Locks }
        : new Scan(NextRange())
        {
            View = ScanView.Sizes,
            Limit = _random.Pick([1, 2, 1000, 1000]),
            After = _random.Percent(20) ? NextKey() : null,
        };

    private KeyRange NextRange() => _random.Next(5) switch
    {
        0 => KeyRange.Only(NextKey()),
        1 => KeyRange.Prefix(_options.Prefix) with { From = NextKey() },
        _ => KeyRange.Prefix(_options.Prefix),
    };

    private ReadTier NextTier() => _random.Next(7) switch
    {
        0 => ReadTier.Lease,
        1 => ReadTier.Session(_session),
        2 => ReadTier.Bounded(_random.UpTo(TimeSpan.FromSeconds(1))),
        3 => ReadTier.Eventual,
        _ => ReadTier.Linearizable,
    };

    private KvRequest NextWeakRead()
    {
        var (session, bounded) = (ReadTier.Session(_session), ReadTier.Bounded(_random.UpTo(TimeSpan.FromSeconds(1))));
        var tier = _random.Pick([session, session, bounded, ReadTier.Eventual]);
        KvRequest read = _random.Percent(30) ? NextScan() : new Get(NextKey());
        return read.WithTier(tier);
    }

    private KvRequest NextLockRequest() => _random.Next(8) switch
    {
        < 4 => new AcquireLock(_plan.Lock, _holder, _options.LockTime) { Waits = _random.Percent(50) },
        < 5 => new RenewLock(_plan.Lock, _holder, _options.LockTime),
        < 7 => new ReleaseLock(_plan.Lock, _holder),
        _ when _seen.LastToken is { } token && _random.Percent(50) =>
            new BreakLock(_plan.Lock, token.Number) { AtOnce = _random.Percent(40) },
        _ => new GetLock(_plan.Lock),
    };

    private KvRequest WithOptions(KvRequest request)
    {
        var fenced = _random.Percent(_plan.HoldingPercent) ? request with { Holding = NextToken() } : request;
        return fenced is KvWrite write ? WithId(write) : fenced;
    }

    private KvWrite WithId(KvWrite write)
    {
        if (write.Id is null && !_random.Percent(_plan.IdentifiedPercent))
        {
            return write;
        }

        _identified.Add(write with { Id = NextId() });
        return _identified[^1];
    }

    private RequestId NextId() => RequestId.FromText($"{_options.Prefix}{_client} {_identified.Count}");

    /// <summary>The client's newest token, which may be stale by now; an older one; or one never issued.</summary>
    private LockToken? NextToken() => _random.Next(12) switch
    {
        0 when _options.ForgesTokens => new LockToken(_plan.Lock, _tokens.LastOrDefault().Number + ForgedTokenLead),
        1 when _options.ForgesTokens => new LockToken(Key.FromText($"{_options.Prefix}unused"), 1),
        _ when _tokens.Count == 0 => _options.SharesTokens ? _seen.LastToken : null,
        < 4 => _random.Pick(_tokens),
        _ => _tokens[^1],
    };
}
