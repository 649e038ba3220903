using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using ShardedKv.Node.Settings;

namespace ShardedKv.Node.Tests.Settings;

public sealed class NodeFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("skv-node-file").FullName;

    public void Dispose() => Directory.Delete(_folder, true);

    [Fact]
    public void Includes_substitutions_and_overrides_become_settings()
    {
        Write("common.conf", "sharded-kv.bootstrap.nodes = [\"n1@127.0.0.1:9101\"], base-port = 8100");
        var file = Write("node.conf", """
            include "common.conf"
            sharded-kv {
              node { name = n1, data-directory = data }
              http.port = ${base-port}
            }
            akka.remote.dot-netty.tcp.port = 9101
            """);

        var settings = NodeSettingsReader.Read(NodeFile.Read(file, ["sharded-kv.request.deadline=3s", "sharded-kv.http.host=\"0.0.0.0\""]));

        Assert.Equal("n1", settings.Name);
        Assert.Equal(Path.GetFullPath("data"), settings.DataDirectory);
        Assert.Equal(new IPEndPoint(IPAddress.Any, 8100), settings.Http.EndPoint);
        Assert.Equal(TimeSpan.FromSeconds(3), settings.Http.Deadline);
        Assert.Equal(1 << 20, settings.Http.ValueBytesMax);
        Assert.Equal(("127.0.0.1", 9101), (settings.RemotingHost, settings.RemotingPort));
        Assert.Equal("127.0.0.1:8100", settings.Akka.GetString("sharded-kv.node.http-address"));
        Assert.Empty(settings.Warnings);
        Assert.Equal(["n1@127.0.0.1:9101"], settings.Akka.GetStringList("sharded-kv.bootstrap.nodes"));
    }

    /// <summary>As in a container.</summary>
    [Fact]
    public void A_node_that_listens_on_all_addresses_is_shown_under_its_public_name()
    {
        var file = Write("node.conf", """
            sharded-kv { node { name = n1, data-directory = data }, http.host = "0.0.0.0" }
            akka.remote.dot-netty.tcp { hostname = "0.0.0.0", public-hostname = n1.example }
            """);

        Assert.Equal("n1.example:8080", NodeSettingsReader.Read(NodeFile.Read(file, [])).Akka.GetString("sharded-kv.node.http-address"));
    }

    /// <summary>Else a node is cut off for about as long again once its network is back.</summary>
    [Fact]
    public void Connections_are_given_up_after_ten_silent_seconds_and_idle_ones_say_something_every_second()
    {
        var file = Write("node.conf", "sharded-kv.node { name = n1, data-directory = d }");

        var detector = NodeSettingsReader.Read(NodeFile.Read(file, [])).Akka.GetConfig("akka.remote.transport-failure-detector");

        Assert.Equal(
            (TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10)),
            (detector.GetTimeSpan("heartbeat-interval"), detector.GetTimeSpan("acceptable-heartbeat-pause")));
    }

    [Theory]
    [InlineData("sharded-kv.node.data-directory = d", "sharded-kv.node.name: must be set.")]
    [InlineData("sharded-kv.node.name = n1", "sharded-kv.node.data-directory: must be set.")]
    [InlineData("sharded-kv { node { name = n1, data-directory = d }, htttp.port = 1 }", "sharded-kv.htttp.port: there is no such setting; did you mean sharded-kv.http.port?")]
    [InlineData("sharded-kv { node { name = n1, data-directory = d }, port = 1 }", "sharded-kv.port: there is no such setting; did you mean sharded-kv.http.port or sharded-kv.links.port?")]
    [InlineData("sharded-kv { node { name = n1, data-directory = d }, colour = 1 }", "sharded-kv.colour: there is no such setting.")]
    [InlineData(
        "sharded-kv { node { name = n1, data-directory = d }, http.port = abc }",
        "sharded-kv.http.port: must be a whole number from 0 to 65535, but is 'abc'.")]
    [InlineData(
        "sharded-kv { node { name = n1, data-directory = d }, http.port = 9080 }",
        "sharded-kv.http.port: 9080 is also used by akka.remote.dot-netty.tcp.port")]
    [InlineData(
        "sharded-kv { node { name = n1, data-directory = d }, links.port = 8080 }",
        "sharded-kv.links.port: 8080 is also used by sharded-kv.http.port")]
    [InlineData(
        "sharded-kv.node { name = n1, data-directory = d }, akka.loglevel = loud",
        "akka.loglevel: must be DEBUG, INFO, WARNING, ERROR or OFF, but is 'loud'.")]
    [InlineData(
        "sharded-kv.node { name = n1, data-directory = d }, akka.stdout-loglevel = 3",
        "akka.stdout-loglevel: must be DEBUG, INFO, WARNING, ERROR or OFF, but is '3'.")]
    [InlineData(
        "sharded-kv { node { name = n1, data-directory = d }, http.port = 70000 }",
        "sharded-kv.http.port: must be 0 to 65535, but is 70000.")]
    [InlineData("sharded-kv { node { name = n1, data-directory = d }, http.host = home }", "sharded-kv.http.host: 'home' is not an IP address")]
    [InlineData("akka {}", "The file has no section sharded-kv.")]
    public void What_is_wrong_is_named_by_its_path(string text, string message)
    {
        var file = Write("node.conf", text);

        var failure = Assert.Throws<NodeSettingsException>(() => NodeSettingsReader.Read(NodeFile.Read(file, [])));

        Assert.StartsWith(message, failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Files that were written before there were links have it there.</summary>
    [Theory]
    [InlineData(10_080, "0")]
    [InlineData(8_080, "auto")]
    public void Links_keep_off_the_port_of_HTTP(int http, string links)
    {
        var file = Write("node.conf", $"sharded-kv {{ node {{ name = n1, data-directory = d }}, http.port = {http} }}");

        Assert.Equal(links, NodeSettingsReader.Read(NodeFile.Read(file, [])).Akka.GetString("sharded-kv.links.port"));
    }

    [Fact]
    public void A_file_that_is_absent_or_no_hocon_is_named()
    {
        var absent = Path.Combine(_folder, "absent.conf");
        var broken = Write("broken.conf", "a {");

        Assert.Contains(absent, Assert.Throws<NodeSettingsException>(() => NodeFile.Read(absent, [])).Message, StringComparison.Ordinal);
        Assert.Contains(broken, Assert.Throws<NodeSettingsException>(() => NodeFile.Read(broken, [])).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("novalue"), InlineData("=x"), InlineData("a={")]
    public void An_override_that_is_no_setting_is_refused(string text)
    {
        var file = Write("node.conf", "a = 1");

        Assert.Throws<NodeSettingsException>(() => NodeFile.Read(file, [text]));
    }

    [Theory]
    [InlineData("node.conf", "b = \"Büro\""), InlineData("node.conf", "# Grüße")]
    [InlineData("common.conf", "b.c = Büro"), InlineData("node.conf", "include \"Büro.conf\"")]
    public void Invalid_bytes_are_refused_with_their_file_and_line(string name, string line)
    {
        var file = Write("node.conf", "include \"common.conf\"");
        var wrong = Write(name, $"# Greetings\r\na = 1\r\n{line}", Encoding.Latin1);

        var refusal = Assert.Throws<NodeSettingsException>(() => NodeFile.Read(file, []));

        Assert.Matches($"{Regex.Escape(wrong)}.*line 3.*UTF-8", refusal.Message);
    }

    [Theory]
    [InlineData("utf-8", "Büro"), InlineData("utf-16", "Büro"), InlineData("utf-16BE", "Büro")]
    [InlineData("utf-32", "Büro")]
    public void Encodings_with_a_mark_are_read(string encoding, string directory)
    {
        var text = $"sharded-kv.node {{ name = n1, data-directory = \"{directory}\" }} # Grüße";
        var file = Write("node.conf", text, Encoding.GetEncoding(encoding));

        Assert.Equal(Path.GetFullPath(directory), NodeSettingsReader.Read(NodeFile.Read(file, [])).DataDirectory);
    }

    private string Write(string name, string text, Encoding? encoding = null)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, text, encoding ?? new UTF8Encoding(false));
        return path;
    }
}
