using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Numerics;

namespace ShardedKv.Cli.Options;

/// <summary>Options and arguments that take a whole number within bounds, and say so when they are given something else.</summary>
internal static class WholeNumber
{
    /// <param name="default">Null: the verb decides.</param>
    public static Option<T?> Option<T>(string name, string description, T min, T? max = null, T? @default = null, string help = "n")
        where T : struct, IBinaryInteger<T>, IMinMaxValue<T>
    {
        var option = new Option<T?>(name) { Description = description, HelpName = help, CustomParser = result => Read(result, name, min, max ?? T.MaxValue) };
        if (@default is not null)
        {
            option.DefaultValueFactory = _ => @default;
        }

        return option;
    }

    public static T? Read<T>(ArgumentResult result, string name, T min, T max)
        where T : struct, IBinaryInteger<T>, IMinMaxValue<T>
    {
        if (result.Tokens is not [.., { Value: var text }])
        {
            return null;
        }

        if (T.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max)
        {
            return number;
        }

        result.AddError($"{name} takes a whole number {(max == T.MaxValue ? $"from {min}" : $"from {min} to {max}")}, not '{text}'.");
        return null;
    }
}
