namespace ShardedKv.Client.Tests;

public class NodeAddressTests
{
    [Theory]
    [InlineData("127.0.0.1:8080", "http://127.0.0.1:8080/")]
    [InlineData("localhost:23080", "http://localhost:23080/")]
    [InlineData("node-1.example:80", "http://node-1.example/")]
    [InlineData("[::1]:8080", "http://[::1]:8080/")]
    [InlineData("http://127.0.0.1:8080", "http://127.0.0.1:8080/")]
    [InlineData("http://node", "http://node/")]
    [InlineData("https://node:8443/store", "https://node:8443/store")]
    [InlineData("node:8080/store/", "http://node:8080/store/")]
    public void A_node_is_named_as_it_is_listed_or_by_its_URL(string text, string address)
    {
        Assert.True(NodeAddress.TryParse(text, out var read));
        Assert.Equal(address, read.ToString());
    }

    [Theory]
    [InlineData(""), InlineData("localhost"), InlineData("8080"), InlineData(":8080"), InlineData("localhost:"), InlineData("localhost:http")]
    [InlineData("[::1]"), InlineData("node/store:80"), InlineData("ftp://node"), InlineData("node:99999"),
        InlineData("user@node:80"), InlineData("http://")]
    public void What_names_no_node_is_refused(string text) => Assert.False(NodeAddress.TryParse(text, out _));
}
