using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>The nodes of the client's own zone, which take turns at the reads that any replica may serve. Thread-safe.
/// </summary>
/// <remarks>There is no timer: only such a read starts an update of the list. Reads wait only for the first update,
/// without which they would try the distant nodes one by one.</remarks>
internal sealed class ZoneNodes(NodeHttp http, KnownNodes known, Shortcuts shortcuts, string zone, TimeProvider time)
{
    /// <summary>How long a node that has failed a read is passed over.</summary>
    public static readonly TimeSpan PassOverTime = TimeSpan.FromSeconds(10);

    /// <summary>How long the zone's nodes get for the read of one key, and how long a node gets for its list.</summary>
    private static readonly TimeSpan AnswerTimeMax = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _firstUpdate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Nearby[] _nodes = [];
    private long _dueAt = long.MinValue;
    private uint _reads;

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
        var (turn, began) = (Interlocked.Increment(ref _reads), time.GetTimestamp());
        var allowed = read.Keyed is null || patience / 2 < AnswerTimeMax ? patience / 2 : AnswerTimeMax;

        // A blocking call must not depend on the thread pool, on which the update runs.
        if (BlockingCall.Current is null && allowed > TimeSpan.Zero)
        {
            await _firstUpdate.Task.WaitAsync(allowed < AnswerTimeMax ? allowed : AnswerTimeMax, time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }

        var nodes = _nodes;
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
                _ = Task.Run(UpdateAsync);
            }
        }
    }

    private async Task UpdateAsync()
    {
        // Reads wait for the first list, so silent nodes must not delay it.
        Uri[] nodes = [.. known.All.Prepend(known.First).Union(_nodes.Select(nearby => nearby.Address))];
        var list = await FirstListAsync(nodes.Chunk(_firstUpdate.Task.IsCompleted ? 1 : nodes.Length))
            .ConfigureAwait(false);
        if (list is not null)
        {
            Take(list);
        }

        _firstUpdate.TrySetResult();
        Volatile.Write(ref _dueAt, In(NodeUpdates.Interval));
    }

    /// <param name="rounds">The nodes of each round are asked at the same time.</param>
    private async Task<NodeAddressesDocument?> FirstListAsync(IEnumerable<Uri[]> rounds)
    {
        foreach (var nodes in rounds)
        {
            await foreach (var asked in Task.WhenEach(nodes.Select(ListOfAsync)).ConfigureAwait(false))
            {
                if (await asked.ConfigureAwait(false) is { Addresses: not null } list)
                {
                    return list;
                }
            }
        }

        return null;
    }

    private async Task<NodeAddressesDocument?> ListOfAsync(Uri node)
    {
        try
        {
            var answer = await http.SendAsync(node, NodeRequest.To(ClusterRoutes.Addresses), AnswerTimeMax, default)
                .ConfigureAwait(false);
            return answer.Read(ContractJson.Types.NodeAddressesDocument);
        }
#pragma warning disable CA1031 // The client may be disposed, and a handler or a token provider may throw anything.
        catch (Exception)
#pragma warning restore CA1031
        {
            return null;
        }
    }

    private void Take(NodeAddressesDocument list)
    {
        known.Update(list);
        var before = _nodes;
        _nodes =
        [
            .. known.Askable((list.Nodes ?? []).Where(node => node?.Zone == zone).Select(node => node.Address))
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
