using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Persistence;

/// <summary>Makes a command from a route. The route's required parameters become arguments, and the others options, so
/// that a job is defined in one place.</summary>
internal sealed class RouteVerb
{
    /// <summary>The command sets these itself.</summary>
    private static readonly string[] OwnNames =
    [
        QueryNames.After, QueryNames.Confirm, QueryNames.Limit, QueryNames.Progress, QueryNames.Timeout,
        QueryNames.Whole,
    ];

    private readonly Dictionary<string, Func<ParseResult, string?>> _values = [];

    /// <param name="description">Null takes the route's.</param>
    /// <param name="leftOut">Further parameters that the command sets itself.</param>
    public RouteVerb(string name, HttpRoute route, string? description = null, params string[] leftOut)
    {
        (Route, Command) = (route, new(name, description ?? HelpOf($"{route.Summary}. {route.Description}")));
        foreach (var parameter in route.Parameters.Where(
            one => !OwnNames.Contains(one.Name) && !leftOut.Contains(one.Name)))
        {
            _values[parameter.Name] = parameter.IsRequired ? AddArgument(parameter) : AddOption(parameter);
        }
    }

    public HttpRoute Route { get; }

    public Command Command { get; }

    public string? ValueOf(ParseResult arguments, string name) => _values.GetValueOrDefault(name)?.Invoke(arguments);

    /// <param name="own">They take the place of what the command line has.</param>
    public string TargetOf(ParseResult arguments, params (string Name, string? Value)[] own) => Route.TargetWith(
    [
        .. own.Where(one => one.Value is not null)
        .Concat(_values.Select(one => (Name: one.Key, Value: one.Value(arguments))))
            .DistinctBy(one => one.Name)
            .Select(one => (one.Name, one.Value is null ? null : Uri.EscapeDataString(one.Value))),
    ]);

    private static string HelpOf(string text) => text.Replace('`', '\'');

    private Func<ParseResult, string?> AddArgument(Parameter parameter)
    {
        var argument = new Argument<string>(parameter.Name) { Description = HelpOf(parameter.Description) };
        Command.Arguments.Add(argument);
        return arguments => arguments.GetValue(argument);
    }

    private Func<ParseResult, string?> AddOption(Parameter parameter)
    {
        var (name, description) = ($"--{parameter.Name}", HelpOf(parameter.Description));
        if (parameter.Form.Words is ["true", "false"])
        {
            var flag = new Option<bool>(name) { Description = description };
            Command.Options.Add(flag);
            return arguments => arguments.GetValue(flag) ? "true" : null;
        }

        if (parameter.Form.Type == "integer")
        {
            var number = WholeNumber.Option<long>(name, description, parameter.Form.Minimum ?? 0);
            Command.Options.Add(number);
            return arguments => arguments.GetValue(number) is { } given ? $"{given}" : null;
        }

        var helpName = parameter.Form.Words.IsEmpty ? "text" : null;
        var option = new Option<string?>(name) { Description = description, HelpName = helpName };
        option.DefaultValueFactory = parameter.Form.Default is string usual ? _ => usual : null;
        Command.Options.Add(
            parameter.Form.Words.IsEmpty ? option : option.AcceptOnlyFromAmong([.. parameter.Form.Words]));
        return arguments => arguments.GetValue(option);
    }
}
