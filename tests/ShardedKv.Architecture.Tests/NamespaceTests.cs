using System.Text.RegularExpressions;

namespace ShardedKv.Architecture.Tests;

/// <summary>An internal type's namespace tells where its file is.</summary>
/// <remarks>A public type keeps the namespace that it was released with, and so do the internal types that share its
/// file.</remarks>
public sealed partial class NamespaceTests
{
    /// <summary>Settings name these classes in full.</summary>
    private static readonly string[] NamedInSettings = ["RemotingTransport.cs", "ReplicaEvent.cs"];

    public static TheoryData<string> Projects() => new(Repository.Projects.Keys.Order(StringComparer.Ordinal));

    [Theory, MemberData(nameof(Projects))]
    public void A_file_without_public_types_has_the_namespace_of_its_folder(string project)
    {
        var root = NamedType.RootOf(project);

        var misplaced =
            from file in Directory.EnumerateFiles(root, "*.cs", SearchOption.AllDirectories)
            let folders = Path.GetRelativePath(root, file).Split(Path.DirectorySeparatorChar)[..^1]
            where folders is not ["bin" or "obj", ..] && !NamedInSettings.Contains(Path.GetFileName(file))
            let text = File.ReadAllText(file)
            let declared = Declaration().Match(text)
            where declared.Success && !text.Contains("\npublic ", StringComparison.Ordinal)
            where declared.Groups[1].Value != NamespaceOf(project, folders)
            select $"{Path.GetFileName(file)} belongs in {NamespaceOf(project, folders)}";

        Assert.Empty(misplaced);
    }

    /// <summary>A feature has one namespace. Its subfolders only say which layer a file belongs to.</summary>
    private static string NamespaceOf(string project, string[] folders) => string.Join(
        '.',
        (folders is [var feature, _] && NamedType.Features.Contains(feature) ? [feature] : folders)
            .Prepend(project == "ShardedKv.Hocon" ? "Hocon" : project));

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Declaration();
}
