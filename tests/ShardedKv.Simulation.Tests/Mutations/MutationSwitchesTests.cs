using ShardedKv.Simulation.Mutations;

namespace ShardedKv.Simulation.Tests.Mutations;

public sealed class MutationSwitchesTests
{
    private const string If = "if (PlantedBug.Name == \"bug\")";

    [Theory]
    [InlineData("int F() { return 1; }", $"int F() {{ {If} {{ return 2; }} else {{ return 1; }} }}")]
    [InlineData("int F() => 1;", $"int F() {{ {If} {{ return 2; }} else {{ return 1; }} }}")]
    [InlineData("void F() => G(1);", $"void F() {{ {If} {{ G(2); }} else {{ G(1); }} }}")]
    [InlineData("int P => 1;", $"int P {{ get {{ {If} {{ return 2; }} else {{ return 1; }} }} }}")]
    public void A_member_gets_a_copy_of_its_body_with_the_bug(string member, string expected)
    {
        var (source, switched) = MutationSwitches.Insert($"class C {{ {member} }}", [Bug("1", "2")]);

        Assert.StartsWith($"class C {{ {expected} }}", source, StringComparison.Ordinal);
        Assert.Single(switched);
    }

    [Theory]
    [InlineData("const int N = 1;", "1", "2")]
    [InlineData("int F(int n = 1) => n;", "1", "2")]
    [InlineData("int F() => 1; int G() => 2;", "1; int G() => 2", "2; int G() => 1")]
    [InlineData("int F() => 1;", "1;", "G(); int G() => 2;")]
    public void A_bug_that_changes_more_than_one_body_gets_no_switch(string members, string find, string replace)
    {
        var (source, switched) = MutationSwitches.Insert($"class C {{ {members} }}", [Bug(find, replace)]);

        Assert.StartsWith($"class C {{ {members} }}", source, StringComparison.Ordinal);
        Assert.Empty(switched);
    }

    private static Mutation Bug(string find, string replace) => new("bug", "file", "rule", find, replace);
}
