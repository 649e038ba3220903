namespace ShardedKv.Architecture.Tests;

/// <summary>A door knows the contract, so that what the store decides can change behind it.</summary>
public sealed class DoorTests
{
    /// <summary>What one node tells of itself and of its disk. A program elsewhere has no use for it, so it is in no contract.</summary>
    private static readonly string[] OfOneNode = ["ExportAnswer", "OpenExport", "StoreException"];

    [Fact]
    public void Http_names_the_contract_and_what_one_node_tells_of_itself()
    {
        var beyond = NamedType.Of(
                "ShardedKv.Node",
                NamedType.ModelsOf("ShardedKv.Node"),
                (folder, _) => folder is "Framing" or "Http" or "OpenApi" or "Endpoints" or "Server")
            .Where(named => named.Type.ContainingAssembly.Name is var home
                && home.StartsWith("ShardedKv.", StringComparison.Ordinal)
                && home is not ("ShardedKv.Core" or "ShardedKv.Http" or "ShardedKv.Node"))
            .Select(named => (named.Type.ContainingType ?? named.Type).Name);

        Assert.Equal(OfOneNode, beyond.Distinct().Order(StringComparer.Ordinal));
    }
}
