using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Up;

/// <summary>
/// The directory of a local cluster: <c>cluster.conf</c>, <c>up.lock</c>, and per node <c>nX/node.conf</c>, <c>nX/log</c> and
/// <c>nX/data</c>. Locked against a second <c>skv up</c> while this object lives.
/// </summary>
internal sealed class UpDirectory : IDisposable
{
    private const string ShapeFile = "cluster.conf";
    private const string LockFile = "up.lock";

    private readonly FileStream _lock;
    private readonly BorrowedDirectory? _borrowed;

    private UpDirectory(string path, ClusterShape shape, FileStream @lock, BorrowedDirectory? borrowed) =>
        (Path, Shape, _lock, _borrowed) = (path, shape, @lock, borrowed);

    /// <summary>The directory's absolute path.</summary>
    public string Path { get; }

    public ClusterShape Shape { get; }

    /// <summary>Null unless the cluster is secured.</summary>
    public SecureFiles? Secure => Shape.IsSecure ? new SecureFiles(Path) : null;

    /// <exception cref="UpDirectoryException">It cannot be written, is in use, or holds something else.</exception>
    public static UpDirectory Open(UpSettings settings)
    {
        var path = System.IO.Path.GetFullPath(settings.Directory);
        FileStream? held = null;
        try
        {
            Directory.CreateDirectory(path);
            RefuseForeign(path);
            var borrowed = BorrowedDirectory.Of(path, System.IO.Path.Combine(path, LockFile));
            held = Lock(path);
            return new UpDirectory(path, Settle(path, settings), held, borrowed);
        }
        catch (Exception failure)
        {
            held?.Dispose();
            if (failure is IOException or UnauthorizedAccessException)
            {
                throw new UpDirectoryException(
                    $"The directory {path} cannot be used: {failure.Message} Choose a directory that this user can write, with --data.");
            }

            throw;
        }
    }

    public string NodeDirectory(string node) => System.IO.Path.Combine(Path, node);

    /// <inheritdoc />
    public void Dispose()
    {
        _borrowed?.HandOver();
        _lock.Dispose();
    }

    private static void RefuseForeign(string path)
    {
        var known = File.Exists(System.IO.Path.Combine(path, ShapeFile)) || File.Exists(System.IO.Path.Combine(path, LockFile));
        if (!known && Directory.EnumerateFileSystemEntries(path).Any())
        {
            throw new UpDirectoryException(
                $"The directory {path} is not empty and was not created by skv up. "
                + "Choose an empty or new directory with --data.");
        }
    }

    private static FileStream Lock(string path)
    {
        var file = System.IO.Path.Combine(path, LockFile);
        try
        {
            return Patiently.Open(() => File.Open(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
        }
        catch (IOException) when (File.Exists(file))
        {
            throw new UpDirectoryException(
                $"The directory {path} is in use by another skv up. Stop that one, or choose another directory with --data.");
        }
    }

    private static ClusterShape Settle(string path, UpSettings settings)
    {
        var file = System.IO.Path.Combine(path, ShapeFile);
        if (!File.Exists(file))
        {
            var asked = new ClusterShape(
                settings.Nodes ?? ClusterShape.Default.Nodes,
                settings.Shards ?? ClusterShape.Default.Shards,
                settings.Groups ?? ClusterShape.Default.Groups,
                settings.IsSecure);
            return Write(file, asked with { ReadOnlyNodes = settings.ReadOnlyNodes ?? 0 });
        }

        var made = Read(file);
        Same(path, "nodes", made.Nodes, settings.Nodes ?? made.Nodes);
        Same(path, "shards", made.Shards, settings.Shards ?? made.Shards);
        Same(path, "groups", made.Groups, settings.Groups ?? made.Groups);

        var wanted = made with
        {
            IsSecure = made.IsSecure || settings.IsSecure,
            ReadOnlyNodes = settings.ReadOnlyNodes ?? made.ReadOnlyNodes,
        };
        return wanted == made ? made : Write(file, wanted);
    }

    private static ClusterShape Write(string file, ClusterShape shape)
    {
        File.WriteAllText(file + ".new", shape.Write());
        Patiently.Move(file + ".new", file, overwrite: true);
        return shape;
    }

    private static ClusterShape Read(string file)
    {
        try
        {
            return ClusterShape.Read(File.ReadAllText(file));
        }
        catch (FormatException failure)
        {
            throw new UpDirectoryException(
                $"The file {file} is damaged or was edited: "
                + $"{failure.Message} Restore it, or choose another directory with --data.");
        }
    }

    private static void Same<T>(string path, string what, T made, T asked)
    {
        if (!EqualityComparer<T>.Default.Equals(made, asked))
        {
            throw new UpDirectoryException(
                $"The cluster in {path} was created with --{what} {made}, which a later start cannot change. "
                + $"Omit --{what}, or choose another directory with --data.");
        }
    }
}
