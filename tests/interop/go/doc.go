// Command interop runs the Go clients and the helpers of the interoperability runs.
//
//	interop own     -client franz|sarama|kafkago -bootstrap B -records N -digests FILE
//	interop cross   -client ... -bootstrap B [-fold] NAME,FROM,COUNT...
//	interop transactions -bootstrap B               commit, abort, fence and consume-transform-produce
//	interop dataset -bootstrap B -bytes N          stream text line by line and compare it by hash
//	interop issuer  DIR PORT PORT                  issues tokens and certificates; writes the node's configuration
//	interop logins  -client ...                    authenticate with each mechanism; the environment names the node
//	interop ports N                                print N free ports
//	interop create  -bootstrap B NAME...           make topics for clients that cannot
//	interop lines   -topic NAME,FROM,COUNT -partition P           print the lines that kcat sends
//	interop kcat    -topic NAME,FROM,COUNT [-lines]               compare the output of kcat -f "$(interop format)"
//	interop groups  -client C -bootstrap B [-protocol P] [-lags FILE] [COMMAND...]    a group of C's members
//	interop host    -client franz|sarama BOOTSTRAP TOPIC GROUP PROTOCOL SESSION       some of those members
//	interop lag     -bootstrap B -kafkatop PROGRAM -lags FILE,FILE... JAVA...           check the lag that tools report
//
// This package is not part of the supported API.
package main
