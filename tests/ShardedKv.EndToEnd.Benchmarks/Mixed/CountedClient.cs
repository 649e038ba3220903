using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Clients;

namespace ShardedKv.EndToEnd.Benchmarks.Mixed;

internal enum Api
{
    Embedded,
    Http,
    CommandLine,
}

/// <summary>A client of one API whose requests are counted.</summary>
internal sealed class CountedClient(Api api, IWorkloadClient client, Tally tally) : IWorkloadClient
{
    public Api Api => api;

    /// <summary>Which requests the API can express, and who sends the others. Null: it can express all.</summary>
    public (Func<KvRequest, bool> Takes, IWorkloadClient Client)? Otherwise { get; init; }

    public async Task<KvReply> SendAsync(KvRequest request, TimeSpan deadline)
    {
        if (Otherwise is var (takes, other) && !takes(request))
        {
            return await other.SendAsync(request, deadline);
        }

        var fault = tally.Fault;
        var reply = await client.SendAsync(request, deadline);
        tally.Add(api, fault, request, reply);
        tally.Answered?.Invoke(request, deadline, reply);
        return reply;
    }
}
