using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Http;

namespace ShardedKv.Node.Backups;

/// <summary><c>POST /v1/cuts</c>: one attempt to fix the instant that a backup shows.</summary>
internal sealed class CutEndpoint(HttpSettings settings)
{
    public async Task HandleAsync(Exchange exchange)
    {
        var reply = await exchange.Store.AskAsync(new TakeCut(Guid.NewGuid()), settings.Deadline).ConfigureAwait(false);
        if (reply is not CutTaken taken)
        {
            await exchange.ProblemAsync(ReplyProblems.Of(reply)).ConfigureAwait(false);
            return;
        }

        var cut = new CutDocument
        {
            Shards = [.. taken.Shards.Select(kept =>
                new CutShardDocument { Shard = kept.Key.Value, Cut = kept.Value.ToString() })],
        };
        await exchange.ContentAsync(ContractJson.Write(cut, ContractJson.Types.CutDocument), "application/json")
            .ConfigureAwait(false);
    }
}
