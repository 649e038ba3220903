using ShardedKv.Compatibility.Tests.Records;

namespace ShardedKv.Compatibility.Tests;

/// <summary>A stored entry means today what it meant to the release that wrote it.</summary>
/// <remarks>A kill leaves only a few entries unapplied. This treats all entries of every fixture as unapplied, and
/// compares the result with the store that the release itself has made of them.</remarks>
[Trait("Category", "Long")]
public sealed class StoredLogTests : IDisposable
{
    private readonly TestFolder _folder = new();

    [Fact]
    public async Task Every_stored_log_gives_the_hashes_of_its_store()
    {
        var (replayed, unapplied) = (new HashSet<string>(), new HashSet<string>());
        foreach (var archive in Directory.GetFiles(AppContext.BaseDirectory, "*.tar.gz", SearchOption.AllDirectories))
        {
            var folder = _folder.Sub(Path.GetRelativePath(AppContext.BaseDirectory, archive));
            await Archives.UnpackAsync(archive, folder);
            foreach (var journal in Directory.GetDirectories(folder, "journal", SearchOption.AllDirectories))
            {
                foreach (var replica in await StoppedReplica.AllInAsync(Path.GetDirectoryName(journal)!))
                {
                    replayed.UnionWith(replica.Replay());
                    unapplied.UnionWith(replica.UnappliedKinds());
                }
            }
        }

        // No store has the results of these. The tests of recoveries and origins start nodes that must apply them.
        string[] onlyUnapplied = ["ChangeOrigin", "Halt", "RaiseLevel", "RestoreMeta", "Resume"];
        Assert.Superset(onlyUnapplied.ToHashSet(), unapplied);
        Assert.Empty(StoppedReplica.AllKinds.Except(replayed).Except(onlyUnapplied));
    }

    public void Dispose() => _folder.Dispose();
}
