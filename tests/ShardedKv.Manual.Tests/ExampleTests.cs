namespace ShardedKv.Manual.Tests;

/// <summary>The C# examples on all pages of the manual.</summary>
public sealed class ExampleTests
{
    private static readonly Example[] All = [.. Example.FindAll()];
    private static readonly Example[] Released = [.. Example.OfLastRelease().Where(example => example.Source is null)];

    public static TheoryData<string> Written => new(All.Where(example => example.Source is null).Select(example => example.Name));

    public static TheoryData<string> Quoted => new(All.Where(example => example.Source is not null).Select(example => example.Name));

    public static TheoryData<string> OfLastRelease => new(Released.Select(example => example.Name));

    [Theory, MemberData(nameof(OfLastRelease))]
    public void An_example_of_the_last_release_compiles_unchanged(string name)
    {
        var example = Released.Single(example => example.Name == name);

        Assert.Empty(ExampleCompiler.Errors(example.Code, [.. example.Usings, .. Givens.Of(example.Page)]));
    }

    [Theory, MemberData(nameof(Written))]
    public void An_example_compiles(string name)
    {
        var example = All.Single(example => example.Name == name);

        Assert.Empty(ExampleCompiler.Errors(example.Code, [.. example.Usings, .. Givens.Of(example.Page)]));
    }

    /// <summary>Begun by <c>```csharp</c> and a file's name, an example stands there line by line.</summary>
    [Theory, MemberData(nameof(Quoted))]
    public void A_quotation_is_what_its_file_has(string name)
    {
        var example = All.Single(example => example.Name == name);
        var source = File.ReadAllText(Path.Combine(Pages.Root, example.Source!));

        Assert.Contains(Trimmed(example.Code), Trimmed(source), StringComparison.Ordinal);
    }

    private static string Trimmed(string code) => string.Join('\n', code.Trim().Split('\n').Select(line => line.Trim()));
}
