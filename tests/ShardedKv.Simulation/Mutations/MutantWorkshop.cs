using System.Diagnostics;

namespace ShardedKv.Simulation.Mutations;

/// <summary>A scratch folder with a copy of this program, and of the libraries that bugs are planted in. Those are
/// built once, with <see cref="MutationSwitches"/>. A bug without a switch costs another build.</summary>
internal sealed class MutantWorkshop : IDisposable
{
    private const string Backups = "ShardedKv.Backups";
    private const string Persistence = "ShardedKv.Persistence";
    private const string PersistenceTests = "ShardedKv.Persistence.Tests";
    private const string ActorTests = "ShardedKv.Actors.Tests";
    private const string CoreTests = "ShardedKv.Core.Tests";

    private readonly List<string> _projects =
        ["ShardedKv.Raft", "ShardedKv.Core", "ShardedKv.Http", "ShardedKv.Engine", "ShardedKv.Storage", Backups];

    private readonly string _root;
    private readonly string _scratch = Directory.CreateTempSubdirectory("shardedkv-mutants-").FullName;
    private readonly HashSet<Mutation> _switched = [];

    /// <exception cref="InvalidOperationException">The libraries do not build with these bugs.</exception>
    public MutantWorkshop(string root, IEnumerable<Mutation> mutations)
    {
        _root = root;
        foreach (var file in Directory.EnumerateFiles(_root).Concat(Directory.EnumerateFiles(Path.Combine(_root, "src"))))
        {
            Copy(file);
        }

        foreach (var file in Directory.EnumerateDirectories(Path.Combine(_root, "src")).SelectMany(Sources))
        {
            Copy(file);
        }

        foreach (var ofFile in mutations.GroupBy(mutation => Path.Combine(_scratch, mutation.File)))
        {
            var (source, switched) = MutationSwitches.Insert(File.ReadAllText(ofFile.Key), ofFile);
            File.WriteAllText(ofFile.Key, source);
            _switched.UnionWith(switched);
        }

        CopyFiles(AppContext.BaseDirectory, ProgramFolder);
        BuildWithSwitches(Backups);

        // The other libraries need the actors, which take long to build.
        foreach (var project in mutations.Select(mutation => mutation.File.Split('/')[1]).Except([.. _projects]))
        {
            _projects.Add(project);
            BuildWithSwitches(project);
        }
    }

    public string ProgramFolder => Path.Combine(_scratch, "program");

    public string OutputFolder => Path.Combine(_scratch, "output");

    private string SoundFolder => Path.Combine(_scratch, "sound");

    /// <summary>Gives the program this bug, once <see cref="MutationSwitches.Variable"/> names it.</summary>
    /// <exception cref="InvalidOperationException">It does not build.</exception>
    public void Plant(Mutation mutation)
    {
        foreach (var project in _projects)
        {
            Deploy(project);
        }

        if (_switched.Contains(mutation))
        {
            return;
        }

        var path = Path.Combine(_scratch, mutation.File);
        var sound = File.ReadAllText(path);
        try
        {
            File.WriteAllText(path, mutation.Apply(File.ReadAllText(Path.Combine(_root, mutation.File))));
            var project = mutation.File.Split('/')[1];
            var (built, output) = Build(project, dependencies: false);
            if (!built)
            {
                throw new InvalidOperationException($"{mutation.Name} does not build:\n{output}");
            }

            File.Copy(Path.Combine(OutputOf(project), $"{project}.dll"), Path.Combine(ProgramFolder, $"{project}.dll"), overwrite: true);
        }
        finally
        {
            File.WriteAllText(path, sound);
        }
    }

    /// <summary>The tests of backups, persistence, storage, Raft, the actors or the core, or else the engine's, over the
    /// bug that is planted now. They are built when first asked for.</summary>
    /// <returns>The path of their assembly.</returns>
    /// <exception cref="InvalidOperationException">They do not build.</exception>
    public string UnitTests(Mutation mutation)
    {
        var tests = mutation.File.Split('/') switch
        {
            [_, "ShardedKv.Storage", ..] when HasTests(ActorTests, mutation) => ActorTests,
            [_, (Backups or Persistence or "ShardedKv.Storage" or "ShardedKv.Raft") and var planted, ..] =>
                $"{planted}.Tests",
            _ when HasTests(CoreTests, mutation) => CoreTests,
            _ when HasTests(PersistenceTests, mutation) => PersistenceTests,
            _ => "ShardedKv.Engine.Tests",
        };
        var folder = Path.Combine(_scratch, tests);
        if (!Directory.Exists(folder))
        {
            var project = Path.Combine(_root, "tests", tests);
            if (Build(project, ["-p:RunAnalyzers=false"]) is (false, var output))
            {
                throw new InvalidOperationException($"{tests} does not build:\n{output}");
            }

            CopyFiles(Path.Combine(project, "bin", "Release", "net11.0"), folder);
        }

        foreach (var project in _projects)
        {
            File.Copy(Path.Combine(ProgramFolder, $"{project}.dll"), Path.Combine(folder, $"{project}.dll"), overwrite: true);
        }

        return Path.Combine(folder, $"{tests}.dll");
    }

    public void Dispose() => Directory.Delete(_scratch, recursive: true);

    private void BuildWithSwitches(string project)
    {
        var (built, output) = Build(project, dependencies: true);
        if (!built)
        {
            throw new InvalidOperationException($"The libraries do not build with the planted bugs:\n{output}");
        }

        CopyFiles(OutputOf(project), SoundFolder);
    }

    private bool HasTests(string project, Mutation mutation) => Sources(Path.Combine(_root, "tests", project))
        .Any(file => Path.GetFileNameWithoutExtension(file) == mutation.FoundBy);

    private static IEnumerable<string> Sources(string folder) =>
        from file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories)
        let parts = Path.GetRelativePath(folder, file).Split(Path.DirectorySeparatorChar)
        where parts[0] is not ("bin" or "obj")
        select file;

    private static void CopyFiles(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.EnumerateFiles(from))
        {
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)), overwrite: true);
        }
    }

    private void Deploy(string project) =>
        File.Copy(Path.Combine(SoundFolder, $"{project}.dll"), Path.Combine(ProgramFolder, $"{project}.dll"), overwrite: true);

    private string OutputOf(string project) => Path.Combine(_scratch, "src", project, "bin", "Release", "net11.0");

    private void Copy(string file)
    {
        var target = Path.Combine(_scratch, Path.GetRelativePath(_root, file));
        Directory.CreateDirectory(Path.GetDirectoryName(target)!);
        File.Copy(file, target);
    }

    /// <summary>Without the analyzers: a bug may look odd.</summary>
    private (bool Built, string Output) Build(string project, bool dependencies) => Build(
        Path.Combine(_scratch, "src", project),
        ["-p:TreatWarningsAsErrors=false", "-p:RunAnalyzers=false", "-p:EnforceCodeStyleInBuild=false", .. dependencies ? [] : new[] { "--no-dependencies", "--no-restore" }]);

    private static (bool Built, string Output) Build(string folder, string[] options)
    {
        using var build = Process.Start(new ProcessStartInfo("dotnet", ["build", folder, "-c", "Release", "--nologo", "-v", "q", .. options]) { RedirectStandardOutput = true })!;
        var output = build.StandardOutput.ReadToEnd();
        build.WaitForExit();
        return (build.ExitCode == 0, output);
    }
}
