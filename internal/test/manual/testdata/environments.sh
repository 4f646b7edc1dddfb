# shellcheck shell=bash
# Makes the running server staging, and starts production on port 2182. Each closes /shop for a login of its own, in
# staging.auth or production.auth, and has secrets that this login cannot read, and a queue.
paddock server --data-dir "$PWD/data2" --port 2182 --set admin.enableServer=false 2> log2 &
until paddock status 127.0.0.1:2182 > /dev/null; do kill -0 $! || break; sleep 0.02; done
for environment in staging=127.0.0.1:2181 production=127.0.0.1:2182; do
	(umask 077 && echo "digest:${environment%=*}:secret" > "${environment%=*}.auth")
	paddock cli -server "${environment#*=}" -auth-file "${environment%=*}.auth" -stop-on-error 2> /dev/null <<- END
		create /shop '' auth::cdrwa
		create /shop/app.yaml 'pool: 10
		' auth::cdrwa
		create /shop/old.properties retries=3 auth::cdrwa
		create /shop/secrets ${environment%=*} digest:shop:AAAAAAAAAAAAAAAAAAAAAAAAAAA=:cdrwa
		create /shop/queue '' auth::cdrwa
		create -s /shop/queue/order- 1 auth::cdrwa
	END
done
