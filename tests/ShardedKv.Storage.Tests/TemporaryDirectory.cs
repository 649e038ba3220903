namespace ShardedKv.Storage.Tests;

/// <summary>An empty directory of its own for one test, deleted with it.</summary>
internal sealed class TemporaryDirectory : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("sharded-kv-storage-").FullName;

    public string Of(string name) => System.IO.Path.GetFullPath(name, Path);

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
