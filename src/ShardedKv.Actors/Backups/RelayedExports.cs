using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Peers;
using ShardedKv.Backups;
using ShardedKv.Core.Operations;

namespace ShardedKv.Actors.Backups;

/// <summary>Fetches exports for HTTP clients from the nodes that have no HTTP address, or that this node reaches only
/// through relays.</summary>
/// <remarks>Relays do not carry HTTP, so a request to such a node's HTTP address would only wait for its timeout.
/// </remarks>
internal sealed class RelayedExports(NodeCluster cluster, NodeCalls calls)
{
    /// <param name="elsewhere">What this node has answered by itself.</param>
    /// <param name="write">Takes the pieces of the export in order. If it is null, the cut is only kept alive.</param>
    /// <returns>
    /// Null if the whole export was written. It is <paramref name="elsewhere"/> if the shard's node can be asked by
    /// HTTP, or if that is still worth a try. Any answer may follow a part of the export.
    /// </returns>
    public async Task<ExportAnswer?> FetchAsync(
        int shard, string? cut, ExportAnswer.Elsewhere elsewhere, Func<ReadOnlyMemory<byte>, Task>? write,
        CancellationToken cancellation)
    {
        try
        {
            var from = await (cut is null ? cluster.HostOfAsync(shard, 0, cancellation)
                : cluster.KeeperOfAsync(cut, cancellation)).ConfigureAwait(false);
            if (elsewhere.HttpAddress is not null && !calls.IsRelayed(from))
            {
                return elsewhere;
            }

            if (write is not null)
            {
                return await cluster.ExportFromAsync(
                    from, shard, cut, (reader, token) => CopyAsync(reader, write, token), cancellation)
                    .ConfigureAwait(false);
            }

            if (cut is not null)
            {
                await cluster.KeepCutAsync(shard, cut, cancellation).ConfigureAwait(false);
            }

            return elsewhere;
        }
        catch (CutLostException)
        {
            return new ExportAnswer.CutGone();
        }
        catch (NodeCallException refused) when (refused.IsAnswered && cut is not null)
        {
            return new ExportAnswer.Later($"The node that has the shard cannot export it now. {refused.Message}");
        }
        catch (Exception failure) when (failure is NodeCallException or BackupException or OperationCanceledException)
        {
            return elsewhere;
        }
    }

    private static async Task<ExportAnswer?> CopyAsync(
        ExportReader reader, Func<ReadOnlyMemory<byte>, Task> write, CancellationToken cancellation)
    {
        while (await reader.MoveNextAsync(cancellation).ConfigureAwait(false))
        {
            await write(reader.Piece).ConfigureAwait(false);
        }

        return null;
    }
}
