using JasperFx.Events.Daemon;
using JasperFx.Events.Projections;
using Marten;
using Marten.Events.Projections;
using Npgsql;
using ShardedKv.EndToEnd.Benchmarks.Peers;

namespace ShardedKv.MartenPeer;

/// <summary>Asynchronous projections that store one invoice for each event. A round is a rebuild, which is Marten's
/// fastest way through a backlog.</summary>
internal sealed class MartenModels(NpgsqlDataSource server)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(20);

    private readonly Dictionary<string, (DocumentStore Store, IProjectionDaemon Daemon)> _models = [];

    public async Task<LoadResult> RunAsync(string step, LoadOrder order)
    {
        if (step == "fill")
        {
            (_models["indexes"], _models["unique"]) = (await FillAsync(isUnique: false), await FillAsync(isUnique: true));
            return new(ModelWork.Backlog, 0, 0, 0);
        }

        return await ModelWork.TimeAsync(order, async () =>
        {
            await _models[step].Daemon.RebuildProjectionAsync<InvoiceProjection>(Patience, CancellationToken.None);
            await using var session = _models[step].Store.QuerySession();
            return await session.Query<Invoice>().LongCountAsync();
        });
    }

    private async Task<(DocumentStore, IProjectionDaemon)> FillAsync(bool isUnique)
    {
        var store = DocumentStore.For(options =>
        {
            options.Connection(server);
            options.DatabaseSchemaName = isUnique ? "unique_model" : "indexed_model";
            options.Schema.For<Invoice>().Index(invoice => invoice.Customer)
                .Index(invoice => invoice.Number, index => index.IsUnique = isUnique);
            options.Projections.Add(new InvoiceProjection(), ProjectionLifecycle.Async);
        });
        await store.Storage.ApplyAllConfiguredChangesToDatabaseAsync();
        Guid[] streams = [.. Enumerable.Range(0, ModelWork.Writers).Select(_ => Guid.NewGuid())];
        foreach (var ids in Enumerable.Range(0, ModelWork.Backlog).Chunk(1_000))
        {
            await using var session = store.LightweightSession();
            Array.ForEach(
                ids, id => session.Events.Append(streams[id % streams.Length], new Issued(ModelWork.InvoiceOf(id))));
            await session.SaveChangesAsync();
        }

        return (store, await store.BuildProjectionDaemonAsync());
    }
}

public sealed record Issued(Invoice Invoice);

public sealed partial class InvoiceProjection : EventProjection
{
    public static Invoice Create(Issued issued) => issued.Invoice;
}
