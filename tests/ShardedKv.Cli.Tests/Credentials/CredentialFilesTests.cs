using System.Text;
using System.Text.RegularExpressions;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Tests.Credentials;

public sealed class CredentialFilesTests : IDisposable
{
    private readonly TestFolder _folder = new();

    private string Path => _folder.Sub("file");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("https://a1", "a"), InlineData("https://a1 https://a2", "a"), InlineData("https://b1", "b")]
    [InlineData("http://a1", null), InlineData("https://a1:8443", null), InlineData("https://a1/other", null)]
    [InlineData("https://a1 https://stranger", null)]
    public void A_saved_token_is_found_only_for_the_addresses_of_its_cluster(string addresses, string? token)
    {
        var file = new LoginFile(Path);
        file.Save(Login("b", "https://b1/"));
        file.Save(Login("earlier", "https://a2/", "https://a1/"));
        file.Save(Login("a", "https://a1/", "https://a2/", "https://b1/"));

        Assert.Equal(token, file.Find([.. addresses.Split(' ').Select(address => new Uri(address))])?.Token);
    }

    [Fact]
    public void A_damaged_file_is_reported_without_its_content()
    {
        File.WriteAllText(Path, """[{"token":open-sesame""");

        var damaged = Assert.Throws<UsageException>(() => new LoginFile(Path).Find([]));

        Assert.Matches($"{Regex.Escape(Path)}.* damaged", damaged.Message);
    }

    [Theory, InlineData("utf-8"), InlineData("utf-16"), InlineData("utf-16BE")]
    public void A_secret_loses_its_byte_order_mark_and_line_end_but_keeps_its_spaces(string encoding)
    {
        File.WriteAllText(Path, " sésame \r\n", Encoding.GetEncoding(encoding));

        Assert.Equal(" sésame ", SecretInput.FromFile("The file", Path));
    }

    [Theory, InlineData("\n", 0), InlineData("open\nsesame\n", 2)]
    public void A_secret_must_be_one_line(string text, int lines)
    {
        File.WriteAllText(Path, text);

        var refused = Assert.Throws<UsageException>(() => SecretInput.FromFile("The file", Path));

        Assert.Matches($"one line.* {lines}", refused.Message);
    }

    private static SavedLogin Login(string token, string address, params string[] announced) =>
        new() { Token = token, Addresses = [address], Announced = announced, Tls = new() };
}
