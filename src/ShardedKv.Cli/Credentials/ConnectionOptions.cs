using System.CommandLine;
using System.CommandLine.Parsing;
using ShardedKv.Cli.Certificates;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;

namespace ShardedKv.Cli.Credentials;

/// <summary>Which cluster a verb speaks to.</summary>
/// <param name="withProxy">False: it makes connections of its own.</param>
internal sealed class ConnectionOptions(bool withProxy = true)
{
    /// <summary>Addresses for every command of a shell; an option goes before it.</summary>
    public const string Variable = "SKV_ADDRESS";

    private const string AddressDefault = "127.0.0.1:8080";

    private readonly Option<string[]> _address = new("--address", "-a")
    {
        Description = "Addresses of the nodes to contact, as 'skv nodes' lists them. "
            + "Each is host:port, or an http or https URL with the store's path prefix. Separate several with commas "
            + $"or repeat the option; if one fails, skv tries the next. Can also be set in {Variable}. "
            + "A single address could be a load balancer, so skv keeps trying it until --timeout, but fails at once "
            + "if it cannot connect and you have not set --timeout. With several, it fails once it has tried every "
            + "node.",
        DefaultValueFactory = _ => [FromEnvironment() ?? AddressDefault],
        HelpName = "host:port",
    };

    private readonly Option<string?> _proxy = new("--proxy")
    {
        Description = "Connect through this HTTP proxy. By default skv connects directly and ignores HTTP_PROXY.",
        HelpName = "http://host:port",
    };

    /// <summary>The last result of <see cref="Read"/>. A token's file can be a pipe, which is read only once.</summary>
    private (ParseResult Arguments, KvClientOptions Options)? _read;

    public CredentialOptions Credentials { get; } = new();

    public void AddTo(Command command)
    {
        command.Options.Add(_address);
        Credentials.AddTo(command);
        if (withProxy)
        {
            command.Options.Add(_proxy);
        }
    }

    /// <exception cref="UsageException">An address, a header or a certificate is none.</exception>
    public KvClientOptions Read(ParseResult arguments)
    {
        if (_read is not { } read || read.Arguments != arguments)
        {
            _read = read = (arguments, Credentials.Apply(arguments, Plain(arguments)));
        }

        return read.Options;
    }

    /// <summary>Like <see cref="Read"/>, but without a token. It also returns the certificates' paths.</summary>
    public (KvClientOptions Options, TlsFiles Files) ReadWithoutToken(ParseResult arguments)
    {
        var plain = Plain(arguments);
        var files = Credentials.Files(arguments, plain.Nodes);
        return (files.AddTo(plain), files);
    }

    private KvClientOptions Plain(ParseResult arguments) => new(Addresses(arguments))
    {
        Headers = Credentials.Headers(arguments),
        TlsAdvice = "If the cluster has its own certificate authority, name it with --cacert.",

        // A mistyped address should not cost the default timeout; one that was typed is a wish to wait.
        WaitsForFirstConnection = arguments.CommandResult.Children
            .Any(given => given is OptionResult { Option.Name: "--timeout", Implicit: false }),
        Proxy = !withProxy || arguments.GetValue(_proxy) is not { } text ? null
            : NodeAddress.TryParse(text, out var proxy) ? proxy
            : throw new UsageException($"--proxy takes http://host:port, not '{text}'."),
    };

    /// <exception cref="UsageException">An address is none.</exception>
    public IReadOnlyList<Uri> Addresses(ParseResult arguments)
    {
        var source = arguments.GetResult(_address) is { Implicit: false } || FromEnvironment() is null ? "" : $" (from {Variable})";
        Uri[] addresses = [.. arguments.GetValue(_address)!
            .SelectMany(text => text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            .Select(text => NodeAddress.TryParse(text, out var address)
                ? address
                : throw new UsageException($"'{text}'{source} is not an address of the form host:port or http://host:port."))];
        return addresses.Length > 0 ? addresses : throw new UsageException($"There is no address{source}: give one of the form host:port.");
    }

    private static string? FromEnvironment() => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } text ? text : null;
}
