using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Batches;

/// <summary>Coordinates a <see cref="PutMany"/> by sending the puts of each shard in one or more batches.</summary>
/// <remarks>A batch's request ID is derived from the ID of the whole request and from the batch's position among those
/// of its shard. A key stays in its shard when the shard moves, so a retry produces the same batches at any node.
/// Changing the limits below would break that: for one session lifetime after such a change, a retry could apply puts
/// again.</remarks>
internal sealed class PutManyCoordinator(PutMany whole) : ManyKeysCoordinator(whole.Puts.Length)
{
    private const int BatchPutsMax = Batch.OperationsMax;
    private const int BatchBytesMax = Batch.BytesMax;

    protected override Key KeyAt(int place) => whole.Puts[place].Key;

    protected override KvRequest Next(ShardKeys keys, int shardCount)
    {
        var puts = ImmutableArray.CreateBuilder<KvRequest>();
        var bytes = 0;
        for (keys.Asked = keys.Answered; keys.Asked < keys.Indexes.Length && puts.Count < BatchPutsMax; keys.Asked++)
        {
            var put = whole.Puts[keys.Indexes[keys.Asked]];
            bytes += BatchCodec.SizeOfOne(put);
            if (puts.Count > 0 && bytes > BatchBytesMax)
            {
                break;
            }

            puts.Add(put);
        }

        // A client's write number can be used for only one write in each shard, so only the first batch carries it.
        keys.Requests++;
        return new Batch(puts.ToImmutable())
        {
            Id = whole.Id is { } id ? RequestId.FromText($"{id}/{keys.Requests}") : null,
            Number = keys.Requests == 1 ? whole.Number : null,
        };
    }
}
