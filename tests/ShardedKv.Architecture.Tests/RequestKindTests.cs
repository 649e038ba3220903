using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace ShardedKv.Architecture.Tests;

/// <summary>Code reads a request's declaration instead of asking which request it is, so that a new operation needs few
/// changes and none can be forgotten.</summary>
public sealed class RequestKindTests
{
    private const int BranchingFilesMax = 10;

    /// <summary>Only code that has one of these names is analyzed, because analyzing all of it is slow.</summary>
    private static readonly HashSet<string> Names =
    [
        "RequestKind",
        "RequestTypes",
        .. new[] { "ShardedKv.Core", "ShardedKv.Engine" }
            .SelectMany(name => Assembly.Load(name).GetTypes())
            .Where(type => type.BaseType?.Name is "KvRequest" or "KvWrite" or "ShardQuery")
            .Select(type => type.Name),
    ];

    [Fact]
    public void Few_files_branch_on_the_kind_of_a_request()
    {
        var files = Repository.Projects.Keys
            .SelectMany(NamedType.ModelsOf)
            .Where(model => NamedType.CodeOf(model).Any(node => IsCandidate(node) && Branches(node, model)))
            .Select(model => Path.GetFileName(model.SyntaxTree.FilePath))
            .ToList();

        Assert.Contains("KeyRules.cs", files);
        Assert.Contains("RequestPlans.cs", files);
        Assert.True(files.Count <= BranchingFilesMax, $"{files.Count} files branch: {string.Join(", ", files)}");
    }

    private static bool IsCandidate(SyntaxNode node) =>
        node is PatternSyntax or BinaryExpressionSyntax or CaseSwitchLabelSyntax
        && node.DescendantTokens().Any(token => Names.Contains(token.Text));

    /// <summary>A test for a type of request, or a comparison with a request's kind or declaration.</summary>
    private static bool Branches(SyntaxNode node, SemanticModel model) => node switch
    {
        PatternSyntax => model.GetOperation(node) switch
        {
            IConstantPatternOperation constant => NamesKind(constant.Value),
            IPatternOperation pattern => IsNarrowed(pattern.InputType, pattern.NarrowedType),
            _ => false,
        },
        BinaryExpressionSyntax test when test.Kind() is SyntaxKind.IsExpression or SyntaxKind.AsExpression =>
            IsNarrowed(model.GetTypeInfo(test.Left).Type, model.GetSymbolInfo(test.Right).Symbol as ITypeSymbol)
            || NamesKind(model.GetOperation(test.Right)),
        BinaryExpressionSyntax test when test.Kind() is SyntaxKind.EqualsExpression or SyntaxKind.NotEqualsExpression =>
            NamesKind(model.GetOperation(test.Left)) || NamesKind(model.GetOperation(test.Right)),
        CaseSwitchLabelSyntax label =>
            NamesKind(model.GetOperation(label.Value)) || IsNarrowed(null, model.GetTypeInfo(label.Value).Type),
        _ => false,
    };

    private static bool NamesKind(IOperation? value) =>
        value is IFieldReferenceOperation { Field.ContainingType.Name: "RequestKind" or "RequestTypes" };

    private static bool IsNarrowed(ITypeSymbol? from, ITypeSymbol? to) =>
        to is { IsAbstract: false } && IsRequest(to) && !SymbolEqualityComparer.Default.Equals(from, to);

    private static bool IsRequest(ITypeSymbol? type) =>
        type is not null && (type.Name == "KvRequest" || IsRequest(type.BaseType));
}
