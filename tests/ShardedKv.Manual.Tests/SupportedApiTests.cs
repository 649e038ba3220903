using System.ComponentModel;
using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;

namespace ShardedKv.Manual.Tests;

/// <summary>The page of the supported API lists exactly the public types that IntelliSense shows.</summary>
public sealed partial class SupportedApiTests
{
    private const BindingFlags Declared = BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic
        | BindingFlags.Instance | BindingFlags.Static;

    /// <summary>Includes nested types.</summary>
    private static readonly Type[] PublicTypes = [.. Directory.GetDirectories(Path.Combine(Pages.Root, "src"))
        .Where(project => File.Exists(Path.Combine(project, "PublicAPI.Shipped.txt")))
        .SelectMany(project => Assembly.Load(Path.GetFileName(project)).GetExportedTypes())];

    private static readonly string[] Listed = [..
        from row in Row().Matches(File.ReadAllText(Path.Combine(Pages.Docs, "supported-api.md")))
        from type in row.Groups["type"].Captures
        select $"{row.Groups["namespace"].Value}.{type.Value}"];

    private static IEnumerable<string> Visible => PublicTypes
        .Where(type => !type.IsNested && !IsHidden(type))
        .Select(type => type.FullName!.Replace("`1", "<T>").Replace("`2", "<,>"));

    [Fact]
    public void Every_public_type_is_listed_or_hidden() => AssertNone(
        Visible.Except(Listed), "Make these types internal, or list them in src/docs/supported-api.md");

    [Fact]
    public void Every_listed_type_is_public_and_not_hidden()
    {
        Assert.NotEmpty(Listed);
        AssertNone(Listed.Except(Visible), "These listed types are hidden or do not exist");
    }

    [Fact]
    public void No_supported_signature_exposes_a_hidden_type()
    {
        var exposed =
            from type in PublicTypes
            where !IsHidden(type)
            from use in SignaturesOf(type)
            from named in use.Types.SelectMany(WithTypeArguments)
            where PublicTypes.Contains(named) && IsHidden(named)
            select $"{type.Name}.{use.Member} exposes {named.Name}";

        AssertNone(exposed, "Support the exposed types, or hide the members");
    }

    [Fact]
    public void No_example_for_applications_names_a_hidden_type_or_member()
    {
        var examples = Example.FindAll()
            .Where(example => example.Source is null)
            .Where(example => Path.GetDirectoryName(Path.Combine(Pages.Root, example.Page)) is var folder
                && (folder == Pages.Docs || folder == Pages.Root))
            .ToArray();

        var hidden =
            from example in examples
            from symbol in ExampleCompiler.NamedSymbols(example.Code, [.. example.Usings, .. Givens.Of(example.Page)])
            where symbol.ContainingAssembly?.Name.StartsWith("ShardedKv.", StringComparison.Ordinal) == true
            where IsHidden(symbol)
            select $"{example.Name}: {symbol}";

        Assert.NotEmpty(examples);
        AssertNone(hidden, "These examples use API that is not supported");
    }

    /// <summary>Unlike <c>Assert.Empty</c>, it prints every finding in full.</summary>
    private static void AssertNone(IEnumerable<string> findings, string advice)
    {
        var all = findings.Distinct().ToArray();
        Assert.True(all.Length == 0, $"{advice}:\n{string.Join('\n', all)}");
    }

    private static bool IsHidden(MemberInfo member) =>
        member.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State == EditorBrowsableState.Never
        || (member.DeclaringType is { } outer && IsHidden(outer));

    private static bool IsHidden(ISymbol symbol) =>
        symbol.GetAttributes().Any(attribute => attribute.AttributeClass?.Name == nameof(EditorBrowsableAttribute)
            && attribute.ConstructorArguments is [{ Value: (int)EditorBrowsableState.Never }])
        || (symbol.ContainingType is { } outer && IsHidden(outer));

    /// <summary>The types that a type's declaration and each of its visible members mention.</summary>
    private static IEnumerable<(string Member, IEnumerable<Type> Types)> SignaturesOf(Type type)
    {
        yield return ("(base types)", [type.BaseType ?? typeof(object), .. type.GetInterfaces()]);

        foreach (var field in type.GetFields(Declared).Where(field => field.IsPublic || field.IsFamily))
        {
            yield return (field.Name, IsHidden(field) ? [] : [field.FieldType]);
        }

        // Properties and events are covered by their accessors.
        var hiddenAccessors = type.GetProperties(Declared).Where(IsHidden).SelectMany(hidden => hidden.GetAccessors());
        var methods = type.GetMembers(Declared).OfType<MethodBase>().Except(hiddenAccessors)
            .Where(method => (method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly) && !IsHidden(method));
        foreach (var method in methods)
        {
            var parameters = method.GetParameters().Select(parameter => parameter.ParameterType);
            yield return (method.Name, [(method as MethodInfo)?.ReturnType ?? typeof(void), .. parameters]);
        }
    }

    private static IEnumerable<Type> WithTypeArguments(Type type) => type switch
    {
        { HasElementType: true } => WithTypeArguments(type.GetElementType()!),
        { IsConstructedGenericType: true } =>
            type.GenericTypeArguments.SelectMany(WithTypeArguments).Append(type.GetGenericTypeDefinition()),
        _ => [type],
    };

    /// <summary>A table row that begins with a namespace and a list of types.</summary>
    [GeneratedRegex(
        @"^\| `(?<namespace>ShardedKv[\w.]*)` \|(?: `(?<type>\w+(?:<[T,]>)?)`,?)+ \|", RegexOptions.Multiline)]
    private static partial Regex Row();
}
