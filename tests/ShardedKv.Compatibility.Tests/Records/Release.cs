using System.IO.Compression;

namespace ShardedKv.Compatibility.Tests.Records;

/// <summary>What one release left behind for later ones: the folder that is named after its commit.</summary>
internal sealed class Release(string commit)
{
    private static readonly string Root = Path.Combine(AppContext.BaseDirectory, "Fixtures");

    /// <summary>The commits of all of them.</summary>
    public static TheoryData<string> All => new(Directory.GetDirectories(Root).Select(folder => Path.GetFileName(folder)).Order(StringComparer.Ordinal));

    /// <summary>The last release, whose calls and command lines are kept.</summary>
    public static TheoryData<string> Described => With("http-calls.txt");

    public static TheoryData<string> WithPublicApi => With("public-api.txt.gz");

    public string Settings(string name) => Path.Combine(Root, commit, "settings", name);

    public bool Has(string name) => File.Exists(Path.Combine(Root, commit, name));

    public string Transcript(string name) => File.ReadAllText(Path.Combine(Root, commit, name));

    /// <param name="cluster">segmented-log, sqlite or postgresql.</param>
    public RecordedCluster Cluster(string cluster) => new(Path.Combine(Root, commit, cluster));

    /// <summary>A copy that a node may change.</summary>
    /// <param name="name">Of the archive, such as sqlite/data.</param>
    public Task UnpackAsync(string name, string folder) =>
        Archives.UnpackAsync(Path.Combine(Root, commit, name + ".tar.gz"), folder);

    /// <summary>The text of a file that is packed by itself.</summary>
    public async Task<string> TextAsync(string name)
    {
        await using var packed = File.OpenRead(Path.Combine(Root, commit, name + ".gz"));
        await using var plain = new GZipStream(packed, CompressionMode.Decompress);
        using var reader = new StreamReader(plain);
        return await reader.ReadToEndAsync();
    }

    private static TheoryData<string> With(string file) => new(Directory.GetDirectories(Root)
        .Where(folder => File.Exists(Path.Combine(folder, file)))
        .Select(folder => Path.GetFileName(folder))
        .Order(StringComparer.Ordinal));
}
