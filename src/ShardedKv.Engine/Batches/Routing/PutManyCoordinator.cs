using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Batches;

/// <summary>Sets many keys: those of one shard in a <see cref="Batch"/>, or several.</summary>
/// <remarks>A batch's id follows from that of the whole and its number within its shard. Shards keep their keys wherever they move, so the same request makes the same batches at any
/// node. It would not after a change of the bounds below, and within a session's lifetime of one, puts that were done could be done again.</remarks>
internal sealed class PutManyCoordinator(PutMany whole) : ManyKeysCoordinator(whole.Puts.Length)
{
    private const int BatchPutsMax = Batch.OperationsMax;
    private const int BatchBytesMax = Batch.BytesMax;

    protected override Key KeyAt(int place) => whole.Puts[place].Key;

    protected override KvRequest Next(ShardKeys keys, int shardCount)
    {
        var puts = ImmutableArray.CreateBuilder<KvRequest>();
        var bytes = 0;
        for (keys.Asked = keys.Answered; keys.Asked < keys.Places.Length && puts.Count < BatchPutsMax; keys.Asked++)
        {
            var put = whole.Puts[keys.Places[keys.Asked]];
            bytes += BatchCodec.SizeOfOne(put);
            if (puts.Count > 0 && bytes > BatchBytesMax)
            {
                break;
            }

            puts.Add(put);
        }

        // The client's number is for one write in each shard.
        keys.Requests++;
        return new Batch(puts.ToImmutable())
        {
            Id = whole.Id is { } id ? RequestId.FromText($"{id}/{keys.Requests}") : null,
            Number = keys.Requests == 1 ? whole.Number : null,
        };
    }
}
