using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Data;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security.Identities;
using ShardedKv.Persistence.Access;

namespace ShardedKv.Persistence.Tests.Repairs;

/// <summary>Makes a node's repairs of entities on any store, without HTTP. Each is confirmed, and returns its message.
/// </summary>
internal sealed class Support(IKvStore store)
{
    public ValueTask<List<ExportLine>> ExportAsync(string id) =>
        Exports.OfEntityAsync(CallWith((QueryNames.Id, id))).ToListAsync();

    public async Task<string> EraseAsync(string id) =>
        (await EntityErasure.RunAsync(CallWith((QueryNames.Id, id)))).Message!;

    public async Task<string> ImportAsync(IEnumerable<ExportLine> export, string mode = RepairRoutes.Add) =>
        (await Imports.RunAsync(
            CallWith((QueryNames.Mode, mode)), export.ToAsyncEnumerable(), EntityImport.RunAsync, "The export")).Message!;

    private DataCall CallWith((string Name, string Value) parameter)
    {
        var query = new RequestQuery().With(QueryNames.Confirm, "true").With(parameter.Name, parameter.Value);
        var calls = new StoreCalls(store, TimeSpan.FromSeconds(60), CancellationToken.None);
        return new(query, Caller.Unrestricted, KeyRights.Read | KeyRights.Write)
        {
            Store = calls,
            Unchecked = calls,
            ReserveAsync = _ => default,
        };
    }
}
