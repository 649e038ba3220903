using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>The nodes of the client's own zone, which take turns at the reads that any replica may serve. Thread-safe.
/// </summary>
/// <remarks>There is no timer: only such a read starts an update of the list, and it does not wait for it.</remarks>
internal sealed class ZoneNodes(NodeHttp http, KnownNodes known, Shortcuts shortcuts, string zone, TimeProvider time)
{
    /// <summary>How long a node that has failed a read is passed over.</summary>
    public static readonly TimeSpan PassOverTime = TimeSpan.FromSeconds(10);

    /// <summary>How long the zone's nodes get for the read of one key, and how long a node gets for its list.</summary>
    private static readonly TimeSpan AnswerTimeMax = TimeSpan.FromSeconds(2);

    private volatile Nearby[] _nodes = [];
    private long _dueAt = long.MinValue;
    private uint _reads;

    /// <summary>The update that began last. It never fails.</summary>
    public Task LastUpdate { get; private set; } = Task.CompletedTask;

    /// <summary>Whether no other node would give a better answer.</summary>
    public static bool Settles(NodeRequest read, NodeAnswer answer) =>
        answer is NodeAnswer.Answered { Status: < 500 and not (408 or 429) } answered
        && !(read.HasParts && Retries.HasStatus(answered.Body, "50"u8))

        // A node that lags may not know a new user or login yet.
        && !answer.IsAccessDenied;

    public bool IsPassedOver(Uri node, NodeRequest read) =>
        Array.Find(_nodes, nearby => nearby.Address == node)?.FailureFor(read, time.GetTimestamp()) is not null;

    /// <summary>Asks each of the zone's nodes once. It leaves at least half of the time for the other nodes.</summary>
    /// <returns>An answer that <see cref="Settles"/> the read, or else the most telling failure; null if there is none.
    /// </returns>
    public async Task<NodeAnswer?> ReadAsync(NodeRequest read, TimeSpan patience, CancellationToken cancellation)
    {
        UpdateWhenDue();
        var (nodes, turn, began) = (_nodes, Interlocked.Increment(ref _reads), time.GetTimestamp());
        var allowed = read.Keyed is null || patience / 2 < AnswerTimeMax ? patience / 2 : AnswerTimeMax;
        NodeAnswer? failure = null;
        for (var asked = 0; asked < nodes.Length; asked++)
        {
            var node = nodes[(turn + asked) % nodes.Length];
            if (node.FailureFor(read, time.GetTimestamp()) is { } earlier)
            {
                failure ??= IsTooStale(earlier) ? earlier : null;
            }
            else if (allowed - time.GetElapsedTime(began) is { Ticks: > 0 } left)
            {
                var answer = await shortcuts.SendAsync(node.Address, read, left, cancellation).ConfigureAwait(false);
                if (Settles(read, answer))
                {
                    return answer;
                }

                // A node that has answered is alive, and may well serve other keys and other reads.
                var bound = (read.WeakTier as ReadTier.BoundedTier)?.StalenessMax;
                var failed = new Failure(answer, In(PassOverTime), bound);
                node.Stale = failed.Bound is not null && IsTooStale(answer) ? failed : node.Stale;
                node.Down = answer is NodeAnswer.Answered ? node.Down : failed;
                failure = answer is NodeAnswer.Answered ? answer : failure;
            }
        }

        return failure;
    }

    private static bool IsTooStale(NodeAnswer answer) =>
        answer is NodeAnswer.Answered answered && answered.Is(ProblemTypes.TooStale);

    private void UpdateWhenDue()
    {
        var due = Volatile.Read(ref _dueAt);
        if (time.GetTimestamp() >= due && Interlocked.CompareExchange(ref _dueAt, long.MaxValue, due) == due)
        {
            // It is no part of the caller's trace or blocking call.
            using (ExecutionContext.SuppressFlow())
            {
                LastUpdate = Task.Run(UpdateAsync);
            }
        }
    }

    private async Task UpdateAsync()
    {
        var pause = NodeUpdates.Interval;
        try
        {
            foreach (var node in known.All.Prepend(known.First).Union(_nodes.Select(nearby => nearby.Address)))
            {
                var answer = await http.SendAsync(node, NodeRequest.To(ClusterRoutes.Addresses), AnswerTimeMax, default)
                    .ConfigureAwait(false);
                if (answer.Read(ContractJson.Types.NodeAddressesDocument) is { } list)
                {
                    Take(list);
                    break;
                }
            }
        }
#pragma warning disable CA1031 // The client may be disposed, and a handler or a token provider may throw anything.
        catch (Exception)
#pragma warning restore CA1031
        {
            pause = NodeUpdates.UselessInterval;
        }

        Volatile.Write(ref _dueAt, In(pause));
    }

    private void Take(NodeAddressesDocument list)
    {
        known.Follow(list);
        var before = _nodes;
        _nodes =
        [
            .. (list.Nodes ?? []).Where(node => node?.Zone == zone)
                .Select(node => NodeAddress.TryParse(node.Address, out var parsed) ? NodeAddress.RootOf(parsed) : null)
                .OfType<Uri>().Where(known.MayAsk).Distinct()
                .Select(address => Array.Find(before, nearby => nearby.Address == address) ?? new Nearby(address)),
        ];
    }

    private long In(TimeSpan pause) => time.GetTimestamp() + (long)(pause.TotalSeconds * time.TimestampFrequency);

    /// <param name="Bound">That of the read which failed; null unless it was a bounded read.</param>
    private sealed record Failure(NodeAnswer Answer, long Until, TimeSpan? Bound);

    private sealed class Nearby(Uri address)
    {
        public Uri Address => address;

        public Failure? Down { get; set; }

        /// <summary>A node that missed one bound may still meet a longer one, or a session's token.</summary>
        public Failure? Stale { get; set; }

        /// <returns>The recent answer for which this read passes the node over; null if it does not.</returns>
        public NodeAnswer? FailureFor(NodeRequest read, long now) =>
            Down is { } down && now < down.Until ? down.Answer
            : Stale is { } stale && now < stale.Until
                && (read.WeakTier as ReadTier.BoundedTier)?.StalenessMax <= stale.Bound ? stale.Answer
            : null;
    }
}
