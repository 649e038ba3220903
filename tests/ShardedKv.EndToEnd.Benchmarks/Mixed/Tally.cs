using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.EndToEnd.Benchmarks.Mixed;

/// <summary>Counts requests by kind, API and fault. A run in which nearly nothing succeeds breaks no rule of the model,
/// so it has to fail here.</summary>
/// <param name="fault">The kind of fault that is on; null: none.</param>
internal sealed class Tally(Func<string?> fault)
{
    private const string Large = "large value";
    private const string Fenced = "with lock token";
    private const string Expiring = "with expiry";
    private const string Identified = "with id";

    /// <summary>Of each kind, and through each API.</summary>
    private const int SuccessesPerMinuteMin = 2;

    /// <summary>From this length on, each API must have succeeded with each kind that it sent often.</summary>
    private static readonly TimeSpan LongRun = TimeSpan.FromMinutes(5);

    private static readonly string[] Kinds =
    [
        nameof(Get), nameof(Put), nameof(CompareAndSet), nameof(Delete), nameof(CompareAndDelete), nameof(Append),
        nameof(Increment), nameof(PutHash), nameof(Expire), nameof(Batch), nameof(Transaction), nameof(GetMany),
        nameof(PutMany), nameof(Scan), nameof(Watch), nameof(AcquireLock), nameof(RenewLock), nameof(ReleaseLock),
        nameof(GetLock), nameof(GetAndDelete), nameof(DeleteRange), nameof(Overwrite), Large, Fenced, Expiring,
        Identified,
    ];

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Kind, Api Api), Count> _byKind = [];
    private readonly Dictionary<(string Fault, Api Api), Count> _byFault = [];

    public string Fault => fault() ?? "no fault";

    /// <summary>Hears each request with its deadline and its reply.</summary>
    public Action<KvRequest, TimeSpan, KvReply>? Answered { get; set; }

    public int Sent { get; private set; }

    /// <param name="during">The fault when the request was sent.</param>
    public void Add(Api api, string during, KvRequest request, KvReply reply)
    {
        var succeeded = reply is not (OutcomeUnknown or Rejected or TransactionRefused) && !reply.MaySendAgain;
        lock (_lock)
        {
            Sent++;
            _byFault[(during, api)] = _byFault.GetValueOrDefault((during, api)).With(succeeded);
            foreach (var kind in KindsOf(request))
            {
                _byKind[(kind, api)] = _byKind.GetValueOrDefault((kind, api)).With(succeeded);
            }
        }
    }

    /// <summary>A table. Call it when the clients have ended.</summary>
    public IEnumerable<string> Lines()
    {
        var apis = Enum.GetValues<Api>();
        return
        [
            Line("succeeded/sent", api => $"{api}"),
            .. Kinds.Select(kind => Line(kind, api => $"{_byKind.GetValueOrDefault((kind, api))}")),
            .. _byFault.Keys.Select(key => key.Fault).Distinct().Order(StringComparer.Ordinal)
                .Select(during => Line($"during: {during}", api => $"{_byFault.GetValueOrDefault((during, api))}")),
        ];

        string Line(string name, Func<Api, string> cell) =>
            $"{name,-22}" + string.Concat(apis.Select(api => $"{cell(api),14}"));
    }

    /// <summary>A sentence for each kind and API of which too few requests succeeded.</summary>
    public IEnumerable<string> Shortfalls(TimeSpan time)
    {
        var needed = Math.Max(1, (int)(time.TotalMinutes * SuccessesPerMinuteMin));
        var kinds = Kinds.Select(kind => (Name: kind, Succeeded: Sum(_byKind.Where(row => row.Key.Kind == kind))));
        var apis = Enum.GetValues<Api>()
            .Select(api => (Name: $"{api}", Succeeded: Sum(_byFault.Where(row => row.Key.Api == api))));
        return
        [
            .. kinds.Concat(apis).Where(row => row.Succeeded < needed)
                .Select(row => $"only {row.Succeeded} requests succeeded, instead of {needed}: {row.Name}"),
            .. _byKind.Where(row => time >= LongRun && row.Value is { Succeeded: 0, Sent: >= 20 })
                .Select(row => $"none of {row.Value.Sent} requests succeeded: {row.Key.Kind} through {row.Key.Api}"),
        ];
    }

    private static int Sum(IEnumerable<KeyValuePair<(string, Api), Count>> rows) =>
        rows.Sum(row => row.Value.Succeeded);

    private static IEnumerable<string> KindsOf(KvRequest request)
    {
        var (value, expiry) = request switch
        {
            Put put => (put.Value, put.ExpiresAfter),
            CompareAndSet set => (set.Value, set.ExpiresAfter),
            _ => (default, null),
        };
        string?[] kinds =
        [
            request.GetType().Name,
            value.Length > KvStoreObjects.PartBytes ? Large : null,
            expiry is null ? null : Expiring,
            request.Holding is null ? null : Fenced,
            request is KvWrite { Id: not null } ? Identified : null,
        ];
        return kinds.OfType<string>();
    }

    private readonly record struct Count(int Succeeded, int Sent)
    {
        public Count With(bool succeeded) => new(Succeeded + (succeeded ? 1 : 0), Sent + 1);

        public override string ToString() => Sent == 0 ? "-" : $"{Succeeded}/{Sent}";
    }
}
