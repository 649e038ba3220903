using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Tests.Files;

public sealed class GivenPathTests
{
    private const string Home = "/home/dave";

    [Theory]
    [InlineData("~", ""), InlineData("~/skv", "skv"), InlineData(@"~\skv", "skv")]
    public void A_leading_tilde_is_the_home_directory(string text, string below) =>
        Assert.Equal(new GivenPath(Path.Join(Home, below)), Of(text, isWindows: false));

    [Theory]
    [InlineData("%DATA%/skv", true, "D:/data/skv"), InlineData("%DATA%/skv", false, "%DATA%/skv")]
    [InlineData("C:/a/%DATA%", false, "C:/a/%DATA%"), InlineData("50%-60%", true, "50%-60%")]
    [InlineData("", true, ""), InlineData("a/~/b", true, "a/~/b"), InlineData("~draft.txt", true, "~draft.txt")]
    [InlineData("s3://bucket/%DATA%", true, "s3://bucket/%DATA%"), InlineData("./$HOME/x", true, "./$HOME/x")]
    public void Variables_are_expanded_only_on_Windows_and_other_paths_stay(string text, bool isWindows, string path) =>
        Assert.Equal(new GivenPath(path), Of(text, isWindows));

    [Theory]
    [InlineData("~dave/skv", "begins with ~dave,"), InlineData("$HOME/skv", "begins with $HOME,")]
    [InlineData("${HOME}", "begins with ${HOME},"), InlineData(@"$env:APPDATA\skv", "begins with $env:APPDATA,")]
    [InlineData("%DATA%/%NONE%", "has %NONE%, which is not set"), InlineData("B\uFFFDro", "could not be decoded")]
    public void What_cannot_be_expanded_is_refused(string text, string reason) =>
        Assert.Contains(reason, Of(text, isWindows: true).Fault, StringComparison.Ordinal);

    [Fact]
    public void A_tilde_is_refused_for_a_user_without_a_home_directory() =>
        Assert.NotNull(GivenPath.Of("~/skv", home: "", variables: null, _ => false).Fault);

    [Theory]
    [InlineData("~/skv"), InlineData("%DATA%/skv"), InlineData("%NONE%/skv"), InlineData("$HOME/skv")]
    public void A_literal_folder_with_data_stays_in_use_with_a_warning(string text)
    {
        var given = Of(text, isWindows: true, hasData: true);

        Assert.Equal((text, null), (given.Path, given.Fault));
        Assert.Contains(Path.GetFullPath(text), given.Warning, StringComparison.Ordinal);
    }

    private static GivenPath Of(string text, bool isWindows, bool hasData = false) =>
        GivenPath.Of(text, Home, isWindows ? name => name == "DATA" ? "D:/data" : null : null, _ => hasData);
}
