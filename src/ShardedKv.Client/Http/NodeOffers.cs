using ShardedKv.Core.Keys;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>What one of the given addresses has said about itself: which keys it leads, and whether it takes batches of
/// calls. It is asked in the background while the client is in use. Thread-safe.</summary>
/// <remarks>Only given addresses are used, because the client may not be able to reach those that nodes announce, or
/// may not be meant to. What is known here can be wrong without harm: every node serves every key.</remarks>
internal sealed class NodeOffers(NodeHttp http, Uri node, TimeProvider time)
{
    public static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(2);

    /// <summary>For an address that has answered but offers nothing.</summary>
    public static readonly TimeSpan RefusedInterval = TimeSpan.FromMinutes(1);

    private volatile Offer? _offer;
    private long _dueAt;

    public Uri Node => node;

    public bool TakesCalls => _offer is { TakesCalls: true };

    public bool Leads(Key key) => _offer is { } offer && offer.Leads(key);

    /// <summary>The node has failed a request. It is not preferred again until it answers.</summary>
    public void Forget() => _offer = null;

    public void RefreshWhenDue()
    {
        var (due, now) = (Volatile.Read(ref _dueAt), time.GetTimestamp());
        if (now >= due && Interlocked.CompareExchange(ref _dueAt, long.MaxValue, due) == due)
        {
            // It is no part of the caller's trace.
            ThreadPool.UnsafeQueueUserWorkItem(static offers => _ = offers.RefreshAsync(), this, preferLocal: false);
        }
    }

    private async Task RefreshAsync()
    {
        var pause = RefusedInterval;
        try
        {
            var answer = await http.SendAsync(node, NodeRequest.To(ClusterRoutes.Addresses), RefreshInterval, default)
                .ConfigureAwait(false);
            _offer = Offer.Of(answer.Read(ContractJson.Types.NodeAddressesDocument)?.ThisNode);
            pause = _offer is null && answer is NodeAnswer.Answered { Status: < 500 } ? RefusedInterval : RefreshInterval;
        }
#pragma warning disable CA1031 // The client may have been disposed, and a handler or a token provider may throw anything.
        catch (Exception)
#pragma warning restore CA1031
        {
            _offer = null;
        }

        Volatile.Write(ref _dueAt, time.GetTimestamp() + (long)(pause.TotalSeconds * time.TimestampFrequency));
    }

    /// <param name="Bounds">The first hash and the end of each range, in ascending order.</param>
    private sealed record Offer(long[] Bounds, KeyHashing Hashing, bool TakesCalls)
    {
        public static Offer? Of(AnsweringNodeDocument? node) =>
            node is null ? null : new(node.Leads ?? [], node.HashesTags ? KeyHashing.Tag : KeyHashing.WholeKey, node.TakesCalls);

        public bool Leads(Key key) =>
            Array.BinarySearch(Bounds, (long)RoutingKey.Of(key.Span, Hashing).Value) is var place
            && (place >= 0 ? place % 2 == 0 : ~place % 2 == 1);
    }
}
