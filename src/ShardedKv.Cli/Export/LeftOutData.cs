using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Export;

/// <summary>A journal, collection, queue or projection that an export of plain keys does not have.</summary>
internal sealed record LeftOutData(string Kind, string Name)
{
    private const int NamedMax = 10;

    /// <returns>For a part of the keys, only the collections whose names lie among them. Nothing if no node
    /// tells.</returns>
    public static async Task<LeftOutData[]> FindAsync(
        KvClientOptions connection, KeyRange range, CancellationToken cancellation)
    {
        using var cluster = new ClusterHttp(connection);
        var isAll = range == KeyRange.All;
        var request = NodeRequest.To(
            JournalRoutes.Data, default, (QueryNames.Kind, isAll ? null : "collection"),
            (QueryNames.Limit, $"{JournalRoutes.RowsMax}"));
        var page = (await cluster.SendAsync(request, connection.Timeout, cancellation).ConfigureAwait(false))
            .Read(ContractJson.Types.DataDocument);
        return
        [
            .. from item in page?.Items ?? []
               where isAll || range.Contains(Key.FromText(item.Name))
               select new LeftOutData(item.Kind, item.Name),
        ];
    }

    public static string WarningOf(LeftOutData[] leftOut)
    {
        var names = leftOut.Take(NamedMax).Select(one => $"the {one.Kind} '{one.Name}'");
        var listed = QuotedText.Listed([.. leftOut.Length > NamedMax ? names.Append("more") : names]);
        return $"The export has only plain keys, and leaves out {listed}. 'skv backup' saves everything, and "
            + "'skv entity export' and 'skv collection export' save one part.";
    }
}
