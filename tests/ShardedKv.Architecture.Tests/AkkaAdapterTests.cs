using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ShardedKv.Architecture.Tests;

/// <summary>Only the folder AkkaAdapter depends on Akka.NET's internals, or on what is known to change in its next
/// version. So that folder is what has to be read before the supported range of versions is raised.</summary>
public sealed partial class AkkaAdapterTests
{
    private const string Internals = "an internal type";
    private const string Uid = "a system UID";
    private const string Reflection = "reflection";
    private const string Setting = "a transport's setting";

    private static readonly string[] InternalNamespaces =
        ["Akka.Actor.Internal", "Akka.Dispatch.SysMsg", "Akka.IO", "Akka.Remote.Transport", "DotNetty"];

    /// <summary>Implementation types that Akka.NET does not mark as such.</summary>
    private static readonly string[] Unmarked = ["ActorCell", "FutureActorRef", "RemoteWatcher"];

    /// <summary>Akka.NET marks these as internal, but an executor or a journal cannot do without them.</summary>
    private static readonly string[] ForPlugins = ["ExecutorServiceConfigurator", "Persistent"];

    private static readonly string[] LookUps = ["GetField", "GetProperty", "GetMethod", "GetMember", "InvokeMember"];

    private static readonly string[] Assemblies =
    [
        "Akka", "Akka.Remote", "Akka.Cluster", "Akka.Cluster.Sharding", "Akka.Persistence", "Akka.Streams",
        "DotNetty.Transport",
    ];

    /// <summary>The namespaces of the internal types, by the type's name.</summary>
    private static readonly ILookup<string, string> InternalTypes = Assemblies
        .SelectMany(name => Assembly.Load(name).GetExportedTypes())
        .Where(type => !type.IsNested && IsInternal(type))
        .ToLookup(type => type.Name.Split('`')[0], type => type.Namespace!);

    private static readonly HashSet<string> Names =
        ["Uid", "AddressUid", "UniqueAddress", "QuarantinedEvent", "Quarantine", "UnsafeAccessor", .. LookUps];

    [Fact]
    public void Only_the_adapter_depends_on_what_may_change_in_Akka()
    {
        var adapter = Path.Combine(NamedType.RootOf("ShardedKv.Actors"), "AkkaAdapter") + Path.DirectorySeparatorChar;

        var uses = Repository.Projects.Keys.Where(SeesAkka).SelectMany(NamedType.ModelsOf).SelectMany(UsesIn)
            .ToLookup(use => use.File.StartsWith(adapter, StringComparison.Ordinal));

        var outside = uses[false].Select(use => $"{Path.GetFileName(use.File)} uses {use.Kind}: {use.Code}").Distinct();
        Assert.False(outside.Any(), string.Join('\n', outside.Prepend("Move these uses into AkkaAdapter:")));

        // A rule that finds nothing in the adapter would find nothing elsewhere.
        Assert.Equivalent(new[] { Internals, Uid, Reflection, Setting }, uses[true].Select(use => use.Kind).Distinct());
    }

    private static bool SeesAkka(string project) =>
        File.ReadAllText(Path.Combine(NamedType.RootOf(project), "obj", "project.assets.json"))
            .Contains("\"Akka/", StringComparison.Ordinal);

    /// <summary>Only these names are analyzed, because analyzing all code is slow.</summary>
    private static bool IsCandidate(SyntaxToken name) => Names.Contains(name.Text)
        || InternalTypes[name.Text].Any(space => $"{name.SyntaxTree}".Contains(space, StringComparison.Ordinal));

    private static IEnumerable<(string File, string Kind, string Code)> UsesIn(SemanticModel model) =>
        from token in model.SyntaxTree.GetRoot().DescendantTokens()
        let kind = KindOf(token, model)
        where kind is not null
        select (model.SyntaxTree.FilePath, kind, token.Text);

    private static string? KindOf(SyntaxToken token, SemanticModel model) => token.Parent switch
    {
        SimpleNameSyntax name when IsCandidate(token) => KindOf(name, model),
        LiteralExpressionSyntax or InterpolatedStringTextSyntax when TransportSetting().IsMatch(token.Text) => Setting,
        LiteralExpressionSyntax or InterpolatedStringTextSyntax when AkkaTypeName().IsMatch(token.Text) => Reflection,
        _ => null,
    };

    private static string? KindOf(SimpleNameSyntax name, SemanticModel model)
    {
        var symbol = model.GetSymbolInfo(name).Symbol;
        if (symbol is INamedTypeSymbol && InternalTypes[symbol.Name].Contains($"{symbol.ContainingNamespace}"))
        {
            return Internals;
        }

        if (name.Identifier.Text == "UnsafeAccessor"
            || (symbol is IMethodSymbol { ContainingType.Name: "Type" } && !IsOnOwnType(name, model)))
        {
            return Reflection;
        }

        var creation = name.Ancestors().TakeWhile(node => node is NameSyntax or ObjectCreationExpressionSyntax)
            .OfType<ObjectCreationExpressionSyntax>().FirstOrDefault();
        var member = creation is null ? symbol : model.GetSymbolInfo(creation).Symbol;
        return IsOfAkka(member) && HasUid(member!) ? Uid : null;
    }

    /// <summary>A member is looked up on <c>typeof(T)</c>, where T is no type of Akka.NET.</summary>
    private static bool IsOnOwnType(SimpleNameSyntax method, SemanticModel model) =>
        method.Parent is MemberAccessExpressionSyntax { Expression: TypeOfExpressionSyntax owner }
        && !IsOfAkka(model.GetTypeInfo(owner.Type).Type);

    private static bool IsOfAkka(ISymbol? symbol) => symbol?.ContainingAssembly?.Name.Split('.')[0] == "Akka";

    /// <summary>The UID of an actor's path is another number, which is a <c>long</c> already.</summary>
    private static bool HasUid(ISymbol member) => member.ContainingType?.Name != "ActorPath"
        && (member.Name is "Uid" or "AddressUid"
            || (member is IMethodSymbol method && method.Parameters.Any(parameter => parameter.Name == "uid")));

    private static bool IsInternal(Type type) => !ForPlugins.Contains(type.Name)
        && (Unmarked.Contains(type.Name.Split('`')[0])
            || InternalNamespaces.Any(name => $"{type.Namespace}.".StartsWith($"{name}.", StringComparison.Ordinal))
            || type.CustomAttributes.Any(attribute => attribute.AttributeType.Name == "InternalApiAttribute"));

    [GeneratedRegex("dot-netty|enabled-transports")]
    private static partial Regex TransportSetting();

    /// <summary>The end of a type's name that includes its assembly.</summary>
    [GeneratedRegex(@", ?Akka(\.\w+)*($|[""\\])")]
    private static partial Regex AkkaTypeName();
}
