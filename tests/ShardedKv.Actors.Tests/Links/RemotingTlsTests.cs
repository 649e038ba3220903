using Akka.Actor;
using Akka.Configuration;
using ShardedKv.Actors.Certificates;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Tests.Links;

/// <summary>The same certificate on Akka.Remote's port.</summary>
public sealed class RemotingTlsTests : IDisposable
{
    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [Fact]
    public async Task Systems_with_certificates_of_one_authority_speak_with_each_other_and_with_no_other()
    {
        using var others = new TestAuthority();
        using var there = Start(_authority.Issue());
        using var here = Start(_authority.Issue());
        using var strange = Start(others.IssueTrusting(_authority));
        there.ActorOf(Props.Create(() => new Echo()), "echo");
        var address = ((ExtendedActorSystem)there).Provider.DefaultAddress;

        Assert.Equal("akka.ssl.tcp", address.Protocol);
        Assert.Equal("hello", await here.ActorSelection($"{address}/user/echo").Ask<string>("hello", TestCluster.Patience));
        await Assert.ThrowsAsync<AskTimeoutException>(() => strange.ActorSelection($"{address}/user/echo").Ask<string>("hello", TimeSpan.FromSeconds(1)));
    }

    [Theory]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl = off", false)]
    [InlineData("""akka.remote.dot-netty.tcp { enable-ssl = on, ssl.certificate.path = "own.pfx" }""", false)]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl = on", true)]
    [InlineData("", true)]
    public void What_the_application_sets_for_remoting_stands(string akka, bool isAdded)
    {
        var setup = RemotingTls.SetupFor(ConfigurationFactory.ParseString(akka).WithFallback(Config(_authority.Issue())));

        Assert.Equal(isAdded, setup.Get<Akka.Remote.Transport.DotNetty.DotNettySslSetup>().HasValue);
    }

    [Fact]
    public void Half_of_the_section_is_refused()
    {
        var refused = Assert.Throws<SettingsException>(() => RemotingTls.SetupFor(Config(_authority.Issue() with { Authority = "" })));

        Assert.Equal("sharded-kv.links.tls.authority", refused.Path);
    }

    private sealed class Echo : ReceiveActor
    {
        public Echo() => ReceiveAny(message => Sender.Tell(message));
    }

    private static ActorSystem Start(TlsSettings tls) => ActorSystem.Create("tls", RemotingTls.SetupFor(Config(tls)));

    private static Config Config(TlsSettings tls) => ConfigurationFactory.ParseString($$"""
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
        sharded-kv.links.tls {
          certificate = "{{tls.Certificate.Replace('\\', '/')}}"
          key = "{{tls.Key.Replace('\\', '/')}}"
          authority = "{{tls.Authority.Replace('\\', '/')}}"
        }
        """);
}
