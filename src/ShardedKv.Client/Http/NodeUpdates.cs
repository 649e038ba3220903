using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Client.Http;

/// <summary>Keeps the list of nodes up to date while the client is in use, so that it follows a rollout that replaces
/// all of them. Thread-safe.</summary>
/// <remarks>Waiting for a failure would be too late, because the one node that the client uses may be the last to go.
/// There is no timer: only an answer to one of the caller's requests starts an update, and never the first.</remarks>
internal sealed class NodeUpdates(NodeHttp http, KnownNodes nodes, TimeProvider time)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    /// <summary>After a load balancer has answered, or an address that does not give the list.</summary>
    public static readonly TimeSpan UselessInterval = TimeSpan.FromMinutes(1);

    private const long Unused = long.MinValue;
    private const long Running = long.MaxValue;

    private long _dueAt = Unused;

    /// <summary>The update that began last. It never fails.</summary>
    public Task Last { get; private set; } = Task.CompletedTask;

    /// <summary>Call after each attempt of a request.</summary>
    public void After(Uri node, NodeAnswer answer)
    {
        var due = Volatile.Read(ref _dueAt);
        if (answer is not NodeAnswer.Answered { Status: < 500 and not (401 or 403 or 429) }
            || time.GetTimestamp() < due)
        {
            return;
        }

        if (due == Unused)
        {
            Interlocked.CompareExchange(ref _dueAt, In(Interval), due);
        }
        else if (Interlocked.CompareExchange(ref _dueAt, Running, due) == due)
        {
            Start(node);
        }
    }

    private void Start(Uri node)
    {
        // It is no part of the caller's trace or blocking call.
        using (ExecutionContext.SuppressFlow())
        {
            Last = Task.Run(() => UpdateAsync(node));
        }
    }

    private async Task UpdateAsync(Uri node)
    {
        bool isUseless;
        try
        {
            var request = NodeRequest.To(ClusterRoutes.Addresses);
            var answer = await http.SendAsync(node, request, request.AnswerTimeMax, default).ConfigureAwait(false);
            isUseless = answer.Read(ContractJson.Types.NodeAddressesDocument) is { } list
                ? !nodes.Update(list)
                : answer is NodeAnswer.Answered { Status: < 500 } or { IsLasting: true };
        }
#pragma warning disable CA1031 // The client may be disposed, and a handler or a token provider may throw anything.
        catch (Exception)
#pragma warning restore CA1031
        {
            isUseless = true;
        }

        Volatile.Write(ref _dueAt, In(isUseless ? UselessInterval : Interval));
    }

    private long In(TimeSpan pause) => time.GetTimestamp() + (long)(pause.TotalSeconds * time.TimestampFrequency);
}
